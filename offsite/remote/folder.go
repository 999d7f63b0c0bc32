package remote

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"holdfast/internal/syncmap"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/directio"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
)

const (
	// partFolder holds files until they are complete.
	partFolder = "holdfast-parts"
	// partLife is the age at which such a file is taken for a killed writer's. Several vaults may share a folder.
	partLife = 24 * time.Hour
)

// ErrIrreplaceable says that a disk takes other files, but cannot write one name.
var ErrIrreplaceable = errors.New("a damaged file of the copy cannot be replaced until its file system is repaired, as with fsck")

// folder is a Store without versions and locks. It holds its folder open, so a disk that goes away
// makes writes fail: they never land in the empty mount point.
type folder struct {
	root     *os.Root
	refused  error // why root may not change the folder; it may still read a copy there
	throttle throttle
	tidy     sync.Once
	durable  syncmap.Map // of the folders whose own names are flushed
}

func openFolder(dir string, o Options) (Conn, error) {
	var refused error
	root, err := linkguard.OpenRoot(dir)
	if errors.Is(err, linkguard.ErrForeignLink) {
		refused = err
		root, err = os.OpenRoot(dir)
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAway, err)
	}
	return &folder{root: root, refused: refused, throttle: newThrottle(o.Upload)}, nil
}

func (f *folder) Close() error { return f.root.Close() }

func (f *folder) Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error) {
	if !lockUntil.IsZero() {
		return Version{}, ErrNoLocks
	}
	if f.refused != nil {
		return Version{}, f.refused
	}
	f.tidy.Do(f.removeOldParts)
	part := path.Join(partFolder, rand.Text())
	err := cmp.Or(ctx.Err(), f.makeFolder(partFolder))
	if err == nil {
		err = f.write(part, f.throttle.reader(ctx, content), len(content))
	}
	if err == nil {
		err = f.place(part, name)
	}
	if err != nil {
		f.root.Remove(part)
		return Version{}, err
	}
	return Version{Name: name, Size: int64(len(content))}, f.flush(path.Dir(name))
}

// place gives a file that the disk has just taken its name.
func (f *folder) place(part, name string) error {
	err := f.makeFolder(path.Dir(name))
	if err == nil {
		err = atomicfile.RenameIn(f.root, part, name)
	}
	if err == nil {
		return nil
	}
	if _, old := f.root.Lstat(name); diskfault.Of(old) == diskfault.Failing {
		return fmt.Errorf("%w: %w", ErrIrreplaceable, old)
	}
	return err
}

// leastDirect is the size from which a file is written past the page cache. A copy is not read again soon.
const leastDirect = 1 << 20

func (f *folder) write(name string, content io.Reader, size int) error {
	file, err := f.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return cmp.Or(fill(file, content, size), file.Sync(), file.Close())
}

func fill(file *os.File, content io.Reader, size int) error {
	if size < leastDirect {
		_, err := io.Copy(file, content)
		return err
	}
	direct := directio.NewWriter(file, 2)
	_, err := io.Copy(direct, content)
	return cmp.Or(err, direct.Finish())
}

// makeFolder returns when a folder and those above it will survive a crash.
func (f *folder) makeFolder(dir string) error {
	if _, done := f.durable.Load(dir); done {
		return nil
	}
	if err := f.makeAndFlush(dir); err != nil {
		return err
	}
	f.durable.Store(dir, true)
	return nil
}

func (f *folder) makeAndFlush(dir string) error {
	if dir == "." { // the copy's own folder may be new too
		return atomicfile.SyncAbove(f.root.Name())
	}
	if err := f.makeFolder(path.Dir(dir)); err != nil {
		return err
	}
	if err := f.root.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return f.flush(path.Dir(dir))
}

// flush makes a folder's names durable, where the file system can. Windows and some shares cannot.
func (f *folder) flush(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := f.root.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return atomicfile.UnlessUnable(d.Sync())
}

func (f *folder) removeOldParts() {
	parts, _ := fs.ReadDir(f.root.FS(), partFolder) // what stays only takes space
	for _, part := range parts {
		if info, err := part.Info(); err == nil && time.Since(info.ModTime()).Abs() > partLife {
			f.root.Remove(path.Join(partFolder, part.Name()))
		}
	}
}

func (f *folder) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	info, err := f.root.Stat(v.Name)
	if isAbsent(err) || err == nil && !info.Mode().IsRegular() { // a pipe would block
		return nil, fmt.Errorf("%s: %w", v.Name, ErrNotFound)
	}
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	file, err := f.root.Open(v.Name)
	if err != nil {
		return nil, err
	}
	if length == ToEnd {
		length = max(0, info.Size()-offset)
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(file, offset, length), file}, nil
}

func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func (f *folder) List(ctx context.Context, below string) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		if _, err := f.listIn(ctx, cmp.Or(strings.TrimSuffix(below, "/"), "."), yield); err != nil {
			yield(Version{}, err)
		}
	}
}

// listIn yields the files below a folder by name, and reports whether yield wants more.
//
// SPEC: A file with a damaged inode counts as missing, and stops no other upload.
func (f *folder) listIn(ctx context.Context, dir string, yield func(Version, error) bool) (more bool, _ error) {
	names, err := f.namesIn(dir)
	if err != nil && !isAbsent(err) {
		return false, err
	}
	more = true
	for _, name := range names {
		name = path.Join(dir, name)
		info, err := f.root.Lstat(name)
		switch {
		case name == partFolder, name == "lost+found", isAbsent(err), diskfault.Of(err) == diskfault.Failing:
			err = nil
		case err != nil:
		case info.IsDir():
			more, err = f.listIn(ctx, name, yield)
		case info.Mode().IsRegular():
			more = yield(Version{Name: name, Size: info.Size(), Uploaded: info.ModTime()}, nil)
		}
		if err != nil || !more {
			return false, err
		}
		if err := ctx.Err(); err != nil {
			return false, err
		}
	}
	return true, ctx.Err()
}

// namesIn reads no inodes. ReadDir does in a Root, and fails at the first damaged one.
func (f *folder) namesIn(dir string) ([]string, error) {
	d, err := f.root.Open(dir + "/.") // a pipe would block
	if err != nil {
		return nil, err
	}
	defer d.Close()
	names, err := d.Readdirnames(0)
	slices.Sort(names)
	return names, err
}

func (f *folder) LockedUntil(context.Context, Version) (time.Time, error) { return time.Time{}, nil }

func (f *folder) Lock(context.Context, Version, time.Time) error { return ErrNoLocks }

func (f *folder) Delete(_ context.Context, v Version) error {
	if f.refused != nil {
		return f.refused
	}
	if err := f.root.Remove(v.Name); !isAbsent(err) {
		return err
	}
	return nil
}
