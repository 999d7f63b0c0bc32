package filesys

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
	"holdfast/snapshot"
)

// Folder is a directory of the file system, opened once and then used relative to
// its descriptor: what it reaches lies directly in it whoever renames what, and
// the length of paths does not matter. Several holders may share it; the last one
// that lets go closes it.
//
// A folder without a root reaches its names by path: the parent of a path that was
// given may be searched without being readable.
type Folder struct {
	path string
	root *os.Root
	self *os.File // the same directory, for calls that need a descriptor
	refs atomic.Int32

	opened snapshot.Time // just before self was
	listed Stamps        // just after SteadyList; zero if they are unknown
	on     *FileSystem   // nil unless a backup reads it; then its calls are given up if its mount does not answer
}

// Path returns the folder's path on the disk.
func (f *Folder) Path() string { return f.path }

// Root returns the root through which names in the folder are reached. It is nil after FolderByPath.
func (f *Folder) Root() *os.Root { return f.root }

// Self returns the open directory, for calls that need a descriptor.
func (f *Folder) Self() *os.File { return f.self }

// Opened returns the time just before the folder was opened.
func (f *Folder) Opened() snapshot.Time { return f.opened }

// Listed returns the stamps just after SteadyList. They are zero if they are unknown.
func (f *Folder) Listed() Stamps { return f.listed }

// On returns the folder's file system. It is nil unless a backup reads the folder.
func (f *Folder) On() *FileSystem { return f.on }

// FolderByPath is the directory of a path that was given; nothing is opened.
func FolderByPath(path string) *Folder {
	f := &Folder{path: path}
	f.refs.Store(1)
	return f
}

// OpenFolder opens a directory by path, following symbolic links.
func OpenFolder(path string) (*Folder, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return NewFolder(root, path)
}

// NewFolder takes over an open root, and closes it if it fails.
func NewFolder(root *os.Root, path string) (*Folder, error) {
	opened := snapshot.TimeOf(time.Now()) //nolint:forbidigo // compared with stamps from the system's clock
	self, err := root.Open(".")
	if err != nil {
		root.Close()
		return nil, err
	}
	f := &Folder{path: path, root: root, self: self, opened: opened}
	f.refs.Store(1)
	return f, nil
}

// Sub opens the directory of that name, which info described a moment ago. If a
// symbolic link or another directory has taken its place, the error is
// ErrReplaced.
func (f *Folder) Sub(name string, info fs.FileInfo) (*Folder, error) {
	path := filepath.Join(f.path, name)
	on := f.on.Of(path, FillSystem(new(snapshot.Node), info))
	if on == nil {
		return f.openSub(name, info)
	}
	mount := on.Quick()
	if on.automounts {
		mount = f.MountOf(name)
	}
	d, err := stall.Open(mount, func() (*Folder, error) { return f.openSub(name, info) }, (*Folder).Release)
	if err == nil {
		d.on = on
	}
	return d, err
}

func (f *Folder) openSub(name string, info fs.FileInfo) (*Folder, error) {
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
	d, err := NewFolder(root, path)
	if err != nil {
		return nil, err
	}
	now, err := d.self.Stat()
	if err == nil && !os.SameFile(info, now) {
		err = ErrReplaced
	}
	if err != nil {
		d.Release()
		return nil, err
	}
	return d, nil
}

// Retain adds a reference, which Release drops.
func (f *Folder) Retain() *Folder {
	f.refs.Add(1)
	return f
}

// Release drops a reference, and closes the folder with the last one.
func (f *Folder) Release() {
	if f.refs.Add(-1) == 0 && f.root != nil {
		stall.Close(f.on.Quick(), func() {
			f.self.Close()
			f.root.Close()
		})
	}
}

// Stat describes the folder itself, which must be opened.
func (f *Folder) Stat() (fs.FileInfo, error) { return stall.Call(f.on.Quick(), f.self.Stat) }

// lstatPath describes what is at the folder's path, or at a name below that, now.
func (f *Folder) lstatPath(name string) (fs.FileInfo, error) {
	return stall.Call(f.Mount(), func() (fs.FileInfo, error) { return os.Lstat(filepath.Join(f.path, name)) })
}

// Lstat describes a name in the folder, and follows no link.
func (f *Folder) Lstat(name string) (fs.FileInfo, error) {
	if mount := f.quickMountOf(name); mount != nil {
		return stall.Call(mount, func() (fs.FileInfo, error) { return f.lstatDirectly(name) })
	}
	return f.lstatDirectly(name)
}

func (f *Folder) lstatDirectly(name string) (fs.FileInfo, error) {
	if f.root == nil {
		return os.Lstat(filepath.Join(f.path, name))
	}
	return f.root.Lstat(name)
}

// Lacks reports whether a name is known not to exist. A stale handle does not tell: the folder may
// have been removed, or the whole share be out of reach. Then the path decides.
func (f *Folder) Lacks(name string) bool {
	_, err := f.Lstat(name)
	if errors.Is(err, syscall.ESTALE) {
		_, err = f.lstatPath(name)
	}
	return errors.Is(err, fs.ErrNotExist)
}

// Removed reports whether the folder is known to be deleted, even if its name is in use again.
// Another inode at its path does not tell by itself: a share may have been mounted again.
func (f *Folder) Removed() bool {
	now, err := f.lstatPath("")
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	own, err := f.Stat()
	if err != nil || os.SameFile(own, now) {
		return false
	}
	id := FillSystem(new(snapshot.Node), own)
	return id.known && id.links == 0
}

// Readlink returns the target of a link in the folder.
func (f *Folder) Readlink(name string) (string, error) {
	return stall.Call(f.Mount(), func() (string, error) {
		if f.root == nil {
			return os.Readlink(filepath.Join(f.path, name))
		}
		return f.root.Readlink(name)
	})
}

// XattrsOf is xattrs for a backup.
func (f *Folder) XattrsOf(name string) ([]snapshot.Xattr, error) {
	return stall.Call(f.MountOf(name), func() ([]snapshot.Xattr, error) { return f.Xattrs(name) })
}

// Ask answers a question about a name in the folder; false if its mount does not answer.
func (f *Folder) Ask(name string, question func(name string) bool) bool {
	return stall.Ask(f.quickMountOf(name), func() bool { return question(name) })
}

// Open opens a regular file for reading. It never waits for the other end of a
// pipe, and leaves the access time alone where the system allows that.
func (f *Folder) Open(name string) (*os.File, error) {
	file, err := f.openFlags(name, os.O_RDONLY|ReadFlags|quietFlags)
	if err != nil && quietFlags != 0 && os.IsPermission(err) {
		file, err = f.openFlags(name, os.O_RDONLY|ReadFlags)
	}
	return file, err
}

func (f *Folder) openFlags(name string, flags int) (*os.File, error) {
	if f.root == nil {
		return os.OpenFile(filepath.Join(f.path, name), flags, 0)
	}
	return f.root.OpenFile(name, flags, 0)
}

// unchanged reports whether the folder is known to be as it was opened. Its mtime alone does not
// tell: rsync sets that back.
func (f *Folder) unchanged() bool {
	info, err := f.Stat()
	return err == nil && f.settledAtOpening(info)
}

// CreatedAgain reports whether a name that was not found belongs to something new now. That it is found
// does not tell: a share may have failed for a moment.
func (f *Folder) CreatedAgain(name string) bool {
	return !f.unchanged() && f.allNew(f, name, snapshot.MaxDepth)
}

// allNew reports whether a name, and everything below it, may date from after the opening of f: a folder
// can also return with its old files. It is false for what cannot be read, or has more levels than depth.
func (f *Folder) allNew(in *Folder, name string, depth int) bool {
	info, err := in.Lstat(name)
	if err != nil || depth == 0 || f.settledAtOpening(info) || !in.Ask(name, func(name string) bool { return !in.MayPredate(name, f.opened) }) {
		return false
	}
	if !info.IsDir() {
		return true
	}
	sub, err := in.Sub(name, info)
	if err != nil {
		return false
	}
	defer sub.Release()
	names, err := sub.Names()
	return err == nil && !slices.ContainsFunc(names, func(child string) bool { return !f.allNew(sub, child, depth-1) })
}

// MayPredate reports whether a name in an opened folder may have been created before a moment.
func (f *Folder) MayPredate(name string, moment snapshot.Time) bool {
	born, known := f.Birth(name)
	return !known || born.Settled(snapshot.Span{From: moment, To: moment})
}

// settledAtOpening reports whether the times in info rule out a change since the folder was opened.
func (f *Folder) settledAtOpening(info fs.FileInfo) bool { return StampsOf(info).SettledAt(f.opened) }

// SetOpened replaces the time of the opening, so that a test need not wait for the clock.
func (f *Folder) SetOpened(t snapshot.Time) { f.opened = t }

// SetListed replaces the stamps of the last listing, so that a test can stand in for a share.
func (f *Folder) SetListed(s Stamps) { f.listed = s }
