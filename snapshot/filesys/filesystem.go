package filesys

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	mounttable "holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
)

// This file decides which mount a call of the walk depends on, and so what is passed over if the call gets no answer.
//
// SPEC: A mount that answers nothing for a minute is reported as unread, and gets no further call in that backup.

// FileSystems are those that one backup has come to. They are safe for concurrent use.
type FileSystems struct {
	watch     *stall.Watch
	points    map[string]bool // the last elements of the mount points' paths; empty if the system does not list them
	keepLocks bool            // see archiver.Options.KeepLocks

	mu       sync.Mutex
	byDevice map[uint64]*FileSystem
	byFolder map[string]*FileSystem  // of the folders on the way to given paths
	unknown  map[string]*stall.Mount // by the path of a mount point or a link: what lies behind it
}

// Watch returns the watch that SetWatch has set.
func (s *FileSystems) Watch() *stall.Watch { return s.watch }

// FileSystem is one of them.
type FileSystem struct {
	all   *FileSystems
	mount *stall.Mount
	traits
}

// Mount returns the mount whose calls are given up if it does not answer.
func (from *FileSystem) Mount() *stall.Mount { return from.mount }

// traits are what a file system's type tells. All are false for an unknown type.
type traits struct {
	local       bool // it needs no server
	keepsInodes bool // files keep their inode numbers; sticks and many shares make them up at each mount
	inMemory    bool
	layered     bool // an overlay
	btrfs       bool
	automounts  bool // each of its folders becomes a mount when it is opened
}

// IsBtrfs reports whether the file system is btrfs.
func (t traits) IsBtrfs() bool { return t.btrfs }

// InMemory reports whether the file system lies in memory.
func (t traits) InMemory() bool { return t.inMemory }

// KeepsInodes reports whether a file keeps its inode number.
func (t traits) KeepsInodes() bool { return t.keepsInodes }

// IsLayered reports whether the file system is made of layers.
func (t traits) IsLayered() bool { return t.layered }

// IsLocal reports whether the file system is a local one.
func (t traits) IsLocal() bool { return t.local }

// NewFileSystems returns an empty set. With keepLocks, closing a source file keeps this process's locks on it.
func NewFileSystems(keepLocks bool) *FileSystems {
	s := &FileSystems{
		watch: stall.NewWatch(stall.Limit), points: map[string]bool{}, keepLocks: keepLocks,
		byDevice: map[uint64]*FileSystem{}, byFolder: map[string]*FileSystem{}, unknown: map[string]*stall.Mount{},
	}
	for _, path := range mounttable.Points() {
		s.points[filepath.Base(path)] = true
	}
	return s
}

// behind returns the mount for calls to a path that may lead to any file system.
func (s *FileSystems) behind(path string) *stall.Mount {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unknown[path] == nil {
		s.unknown[path] = s.watch.Mount(path)
	}
	return s.unknown[path]
}

// Of returns the file system of a file or folder that was reached from this one. Nil stays nil.
func (from *FileSystem) Of(path string, id Identity) *FileSystem {
	if from == nil || !id.known {
		return from
	}
	s := from.all
	s.mu.Lock()
	on := s.byDevice[id.dev]
	s.mu.Unlock()
	if on != nil {
		return on
	}
	on = &FileSystem{all: s, mount: s.watch.Probed(path, func() bool { return answersProbe(path) })}
	var err error
	if on.traits, err = stall.Call(on.mount, func() (traits, error) { return TraitsOf(path) }); IsGone(err) {
		return on // the next of its files tells more
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byDevice[id.dev] = on
	return on
}

// Folder is FolderByPath for a backup.
func (s *FileSystems) Folder(path string) *Folder {
	s.mu.Lock()
	on := s.byFolder[path]
	s.mu.Unlock()
	if on == nil {
		_, on, _ = s.Follow(path)
		s.mu.Lock()
		s.byFolder[path] = on
		s.mu.Unlock()
	}
	f := FolderByPath(path)
	f.on = on
	return f
}

// Follow is os.Stat. It also returns the file system of the result; after an error, the one that was asked.
func (s *FileSystems) Follow(path string) (info fs.FileInfo, on *FileSystem, err error) {
	on = &FileSystem{all: s}
	if up := filepath.Dir(path); up != path {
		in, name := s.Folder(up), filepath.Base(path)
		on.mount = in.MountOf(name)
		info, err = in.Lstat(name)
	}
	if err == nil && (info == nil || info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) != 0) {
		on.mount = s.behind(path)
		info, err = stall.Call(on.mount, func() (fs.FileInfo, error) { return os.Stat(path) })
	}
	if err != nil {
		return nil, on, err
	}
	return info, on.Of(path, FillSystem(new(snapshot.Node), info)), nil
}

// Stat is os.Stat.
func (s *FileSystems) Stat(path string) (fs.FileInfo, error) {
	info, _, err := s.Follow(path)
	return info, err
}

// Lstat is os.Lstat.
func (s *FileSystems) Lstat(path string) (fs.FileInfo, error) {
	if up := filepath.Dir(path); up != path {
		return s.Folder(up).Lstat(filepath.Base(path))
	}
	return s.Stat(path)
}

// Resolve is filepath.EvalSymlinks.
func (s *FileSystems) Resolve(path string) (string, error) {
	_, on, err := s.Follow(path)
	if err != nil {
		return "", err
	}
	return stall.Call(on.mount, func() (string, error) { return filepath.EvalSymlinks(path) })
}

// Mount returns the mount of the folder itself. It is nil, and so calls are direct, unless a backup reads the folder.
func (f *Folder) Mount() *stall.Mount {
	if f.on == nil {
		return nil
	}
	return f.on.mount
}

// mayBeMount reports whether something is mounted under that name in any folder.
func (f *Folder) mayBeMount(name string) bool { return f.on != nil && f.on.all.points[name] }

// MountOf returns the mount for a call to a name in the folder. A mount point that hangs must not cost the rest of the folder.
func (f *Folder) MountOf(name string) *stall.Mount {
	if f.on != nil && f.on.mount.Err() == nil && (f.mayBeMount(name) || f.on.automounts) {
		return f.on.all.behind(filepath.Join(f.path, name))
	}
	return f.Mount()
}

// Quick returns the mount for calls that a local disk answers from memory, as a rule. There it is nil, because to watch
// such a call would take longer than to make it, and an unchanged backup makes few others.
func (on *FileSystem) Quick() *stall.Mount {
	if on == nil || on.local && len(on.all.points) > 0 && !on.mount.HasHung() {
		return nil
	}
	return on.mount
}

// quickMountOf is mountOf for such a call.
func (f *Folder) quickMountOf(name string) *stall.Mount {
	if f.on.Quick() == nil && !f.mayBeMount(name) {
		return nil
	}
	return f.MountOf(name)
}

// SetWatch sets the watch that gives up calls to mounts which do not answer.
func (s *FileSystems) SetWatch(w *stall.Watch) { s.watch = w }

// SetOn says on which file system the folder lies.
func (f *Folder) SetOn(on *FileSystem) { f.on = on }

// IsUnknown reports whether the mount at path has been met before its file system was known.
func (s *FileSystems) IsUnknown(path string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unknown[path] != nil
}
