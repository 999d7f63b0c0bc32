package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// Folder is a private folder for copies, which one backup uses at a time.
type Folder struct {
	Path string
	Wait time.Duration // for a program that has locked its database; 0 is 30 seconds
	// KeepLocks keeps the POSIX locks that the rest of the process holds on a database. Only on Linux can one that the
	// process has open be copied then.
	KeepLocks bool

	waited atomic.Bool  // in vain, so that later waits are a tenth as long: a browser keeps dozens locked
	room   sync.RWMutex // held while a copy exists; for writing by one that does not fit beside the others
}

// Clear removes the folder, with what a killed backup has left there.
func (f *Folder) Clear() error { return linkguard.RemoveAll(f.Path) }

// Copy is an archiver.Options.CopyDatabase. A program with a rollback journal cannot commit while the copy is made.
// Where the system allows it, the copy has no name when it is returned, so that a kill leaves nothing behind.
// If room is short, Copy waits until the other copies are done.
func (f *Folder) Copy(ctx context.Context, path string, info fs.FileInfo) (copied *os.File, done func(), err error) {
	for _, room := range []sync.Locker{f.room.RLocker(), &f.room} {
		room.Lock()
		var dir string
		if copied, dir, err = f.openCopy(ctx, path, info); err == nil {
			return copied, func() { copied.Close(); linkguard.RemoveAll(dir); room.Unlock() }, nil
		}
		room.Unlock()
		if !diskfault.Of(err).LacksRoom() {
			return nil, nil, err
		}
	}
	return nil, nil, fmt.Errorf("%v; free enough space for a copy, or set HOLDFAST_CACHE to a folder on a larger disk", err)
}

// openCopy makes a copy in a new folder, which Windows keeps until the copy is closed.
func (f *Folder) openCopy(ctx context.Context, path string, info fs.FileInfo) (copied *os.File, dir string, err error) {
	if err = linkguard.MkdirAll(f.Path, 0o700); err == nil {
		dir, err = linkguard.MkdirTemp(f.Path, "")
	}
	if err != nil {
		return nil, "", err
	}
	defer linkguard.RemoveAll(dir)
	if err := diskspace.Allow(dir, info.Size()); err != nil {
		return nil, "", err
	}
	to := filepath.Join(dir, "copy")
	written := lastWrite(path)
	exact, err := f.copyTo(ctx, path, info, to)
	if errors.Is(err, errOpened) {
		if err = errors.Join(linkguard.RemoveAll(dir), linkguard.Mkdir(dir, 0o700)); err == nil {
			exact, err = f.copyTo(ctx, path, info, to)
		}
	}
	if err == nil && !exact {
		err = refuseDamaged(ctx, to, func() bool { return lastWrite(path).Equal(written) })
	}
	if err == nil {
		copied, err = os.Open(to)
	}
	return copied, dir, err
}

// refuseDamaged returns ErrDamaged for a damaged copy whose source is quiet: a repair has more to work with in the
// original files. Files that are being written would be torn as well, so then the copy is the best there is.
func refuseDamaged(ctx context.Context, copied string, quiet func() bool) error {
	if !quiet() {
		return nil
	}
	if err := checkWith(ctx, copied, "quick_check"); errors.Is(err, ErrDamaged) && quiet() {
		return err
	}
	return nil
}

func (f *Folder) copyTo(ctx context.Context, path string, info fs.FileInfo, to string) (exact bool, err error) {
	defer catch(&err)
	wait := cmp.Or(f.Wait, 30*time.Second)
	if f.waited.Load() {
		wait /= 10
	}
	src, err := f.openSource(ctx, path, info, wait)
	if err != nil {
		return false, err
	}
	defer src.close()
	exact, err = src.copyWhenAble(ctx, to)
	f.waited.CompareAndSwap(false, errors.Is(err, errLocked))
	return exact, err
}
