package snapshot

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"holdfast/internal/system/stall"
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

	opened Time        // just before self was
	listed stamps      // just after steadyList; zero if they are unknown
	on     *fileSystem // nil unless a backup reads it; then its calls are given up if its mount does not answer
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
	on := f.on.of(path, fillSystem(new(Node), info))
	if on == nil {
		return f.openSub(name, info)
	}
	mount := on.quick()
	if on.automounts {
		mount = f.mountOf(name)
	}
	d, err := stall.Open(mount, func() (*folder, error) { return f.openSub(name, info) }, (*folder).release)
	if err == nil {
		d.on = on
	}
	return d, err
}

func (f *folder) openSub(name string, info fs.FileInfo) (*folder, error) {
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
		stall.Close(f.on.quick(), func() {
			f.self.Close()
			f.root.Close()
		})
	}
}

// stat describes the folder itself, which must be opened.
func (f *folder) stat() (fs.FileInfo, error) { return stall.Call(f.on.quick(), f.self.Stat) }

// lstatPath describes what is at the folder's path, or at a name below that, now.
func (f *folder) lstatPath(name string) (fs.FileInfo, error) {
	return stall.Call(f.mount(), func() (fs.FileInfo, error) { return os.Lstat(filepath.Join(f.path, name)) })
}

func (f *folder) lstat(name string) (fs.FileInfo, error) {
	if mount := f.quickMountOf(name); mount != nil {
		return stall.Call(mount, func() (fs.FileInfo, error) { return f.lstatDirectly(name) })
	}
	return f.lstatDirectly(name)
}

func (f *folder) lstatDirectly(name string) (fs.FileInfo, error) {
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
		_, err = f.lstatPath(name)
	}
	return errors.Is(err, fs.ErrNotExist)
}

// removed reports whether the folder is known to be deleted, even if its name is in use again.
// Another inode at its path does not tell by itself: a share may have been mounted again.
func (f *folder) removed() bool {
	now, err := f.lstatPath("")
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	own, err := f.stat()
	if err != nil || os.SameFile(own, now) {
		return false
	}
	id := fillSystem(new(Node), own)
	return id.known && id.links == 0
}

func (f *folder) readlink(name string) (string, error) {
	return stall.Call(f.mount(), func() (string, error) {
		if f.root == nil {
			return os.Readlink(filepath.Join(f.path, name))
		}
		return f.root.Readlink(name)
	})
}

// xattrsOf is xattrs for a backup.
func (f *folder) xattrsOf(name string) ([]Xattr, error) {
	return stall.Call(f.mountOf(name), func() ([]Xattr, error) { return f.xattrs(name) })
}

// ask answers a question about a name in the folder; false if its mount does not answer.
func (f *folder) ask(name string, question func(name string) bool) bool {
	return stall.Ask(f.quickMountOf(name), func() bool { return question(name) })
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

// unchanged reports whether the folder is known to be as it was opened. Its mtime alone does not
// tell: rsync sets that back.
func (f *folder) unchanged() bool {
	info, err := f.stat()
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
	if err != nil || depth == 0 || f.settledAtOpening(info) || !in.ask(name, func(name string) bool { return !in.mayPredate(name, f.opened) }) {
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

// mayPredate reports whether a name in an opened folder may have been created before a moment.
func (f *folder) mayPredate(name string, moment Time) bool {
	born, known := f.birth(name)
	return !known || born.settled(Span{moment, moment})
}

// settledAtOpening reports whether the times in info rule out a change since the folder was opened.
func (f *folder) settledAtOpening(info fs.FileInfo) bool { return stampsOf(info).settledAt(f.opened) }
