package snapshot

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// folder is a directory of the file system, opened once and then used relative to
// its descriptor: what it reaches lies directly in it whoever renames what, and
// the length of paths does not matter. Several holders may share it; the last one
// that lets go closes it.
//
// A folder without a root reaches its names by path: the parent of a path that was
// given may be searched without being readable.
type folder struct {
	path string
	root *os.Root
	self *os.File // the same directory, for calls that need a descriptor
	refs atomic.Int32

	opened Time // just before self was
}

// folderByPath is the directory of a path that was given; nothing is opened.
func folderByPath(path string) *folder {
	f := &folder{path: path}
	f.refs.Store(1)
	return f
}

// openFolder opens a directory by path, following symbolic links.
func openFolder(path string) (*folder, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return newFolder(root, path)
}

func newFolder(root *os.Root, path string) (*folder, error) {
	opened := TimeOf(time.Now()) //nolint:forbidigo // compared with stamps from the system's clock
	self, err := root.Open(".")
	if err != nil {
		root.Close()
		return nil, err
	}
	f := &folder{path: path, root: root, self: self, opened: opened}
	f.refs.Store(1)
	return f, nil
}

// sub opens the directory of that name, which info described a moment ago. If a
// symbolic link or another directory has taken its place, the error is
// errReplaced.
func (f *folder) sub(name string, info fs.FileInfo) (*folder, error) {
	path := filepath.Join(f.path, name)
	open := os.OpenRoot
	at := path
	if f.root != nil {
		open, at = f.root.OpenRoot, name
	}
	root, err := open(at)
	if err != nil {
		return nil, err
	}
	d, err := newFolder(root, path)
	if err != nil {
		return nil, err
	}
	now, err := d.self.Stat()
	if err == nil && !os.SameFile(info, now) {
		err = errReplaced
	}
	if err != nil {
		d.release()
		return nil, err
	}
	return d, nil
}

func (f *folder) retain() *folder {
	f.refs.Add(1)
	return f
}

func (f *folder) release() {
	if f.refs.Add(-1) == 0 && f.root != nil {
		f.self.Close()
		f.root.Close()
	}
}

func (f *folder) lstat(name string) (fs.FileInfo, error) {
	if f.root == nil {
		return os.Lstat(filepath.Join(f.path, name))
	}
	return f.root.Lstat(name)
}

// lacks reports whether a name is known not to exist. A stale handle does not tell: the folder may
// have been removed, or the whole share be out of reach. Then the path decides.
func (f *folder) lacks(name string) bool {
	_, err := f.lstat(name)
	if errors.Is(err, syscall.ESTALE) {
		_, err = os.Lstat(filepath.Join(f.path, name))
	}
	return errors.Is(err, fs.ErrNotExist)
}

// removed reports whether the folder is known to be deleted, even if its name is in use again.
// Another inode at its path does not tell by itself: a share may have been mounted again.
func (f *folder) removed() bool {
	now, err := os.Lstat(f.path)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	own, err := f.self.Stat()
	if err != nil || os.SameFile(own, now) {
		return false
	}
	id := fillSystem(new(Node), own)
	return id.known && id.links == 0
}

func (f *folder) readlink(name string) (string, error) {
	if f.root == nil {
		return os.Readlink(filepath.Join(f.path, name))
	}
	return f.root.Readlink(name)
}

// open opens a regular file for reading. It never waits for the other end of a
// pipe, and leaves the access time alone where the system allows that.
func (f *folder) open(name string) (*os.File, error) {
	file, err := f.openFlags(name, os.O_RDONLY|readFlags|quietFlags)
	if err != nil && quietFlags != 0 && os.IsPermission(err) {
		file, err = f.openFlags(name, os.O_RDONLY|readFlags)
	}
	return file, err
}

func (f *folder) openFlags(name string, flags int) (*os.File, error) {
	if f.root == nil {
		return os.OpenFile(filepath.Join(f.path, name), flags, 0)
	}
	return f.root.OpenFile(name, flags, 0)
}

// again lists the directory once more, as names does.
func (f *folder) again() ([]string, error) {
	if f.self != nil {
		if _, err := f.self.Seek(0, io.SeekStart); err != nil {
			return nil, err
		}
	}
	return f.names()
}

// names lists the directory, sorted bytewise and each name once: the system may list a
// file twice that is replaced meanwhile. Names that were read before an error are
// returned with it.
func (f *folder) names() ([]string, error) {
	if f.self == nil {
		return nil, fmt.Errorf("list %q: not opened", f.path)
	}
	names, err := f.self.Readdirnames(-1)
	slices.Sort(names)
	return packed(slices.Compact(names)), err
}

// packed moves all names into one string. The garbage collector would otherwise visit a million
// scattered ones in every cycle, for as long as their folder is walked.
func packed(names []string) []string {
	all := strings.Join(names, "")
	for i, name := range names {
		names[i], all = all[:len(name)], all[len(name):]
	}
	return names
}

// steadyNames returns the names in a folder. btrfs leaves out a file that is replaced between the opening
// of its folder and the end of the listing. So a folder that may have changed is listed a second time,
// and the names of both listings count, as do those that arrive during the second.
func (f *folder) steadyNames() ([]string, error) {
	names, err := f.names()
	if err != nil || f.unchanged() {
		return names, err
	}
	arrived := func() []string { return nil }
	if hidesReplaced(f.self) {
		arrived = watchRenames(f)
	}
	more, err := f.again()
	names = slices.Concat(names, more, arrived())
	slices.Sort(names)
	return slices.Compact(names), err
}

// unchanged reports whether the folder is known to be as it was opened. Its mtime alone does not
// tell: rsync sets that back.
func (f *folder) unchanged() bool {
	info, err := f.self.Stat()
	return err == nil && f.settledAtOpening(info)
}

// createdAgain reports whether a name that was not found belongs to something new now. That it is found
// does not tell: a share may have failed for a moment.
func (f *folder) createdAgain(name string) bool {
	return !f.unchanged() && f.allNew(f, name, maxDepth)
}

// allNew reports whether a name, and everything below it, may date from after the opening of f: a folder
// can also return with its old files. It is false for what cannot be read, or has more levels than depth.
func (f *folder) allNew(in *folder, name string, depth int) bool {
	info, err := in.lstat(name)
	if err != nil || depth == 0 || f.settledAtOpening(info) || in.mayPredate(name, f.opened) {
		return false
	}
	if !info.IsDir() {
		return true
	}
	sub, err := in.sub(name, info)
	if err != nil {
		return false
	}
	defer sub.release()
	names, err := sub.names()
	return err == nil && !slices.ContainsFunc(names, func(child string) bool { return !f.allNew(sub, child, depth-1) })
}

// settledAtOpening reports whether the times in info rule out a change since the folder was opened.
func (f *folder) settledAtOpening(info fs.FileInfo) bool {
	var n Node
	fillSystem(&n, info)
	since := Span{f.opened, f.opened}
	return TimeOf(info.ModTime()).settled(since) && n.CTime.settled(since)
}
