package snapshot

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	mounttable "holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
)

// This file decides which mount a call of the walk depends on, and so what is passed over if the call gets no answer.
//
// SPEC: A mount that answers nothing for a minute is reported as unread, and gets no further call in that backup.

// fileSystems are those that one backup has come to. They are safe for concurrent use.
type fileSystems struct {
	watch     *stall.Watch
	points    map[string]bool // the last elements of the mount points' paths; empty if the system does not list them
	keepLocks bool            // see ArchiveOptions.KeepLocks

	mu       sync.Mutex
	byDevice map[uint64]*fileSystem
	byFolder map[string]*fileSystem  // of the folders on the way to given paths
	unknown  map[string]*stall.Mount // by the path of a mount point or a link: what lies behind it
}

// fileSystem is one of them.
type fileSystem struct {
	all   *fileSystems
	mount *stall.Mount
	traits
}

// traits are what a file system's type tells. All are false for an unknown type.
type traits struct {
	local       bool // it needs no server
	keepsInodes bool // files keep their inode numbers; sticks and many shares make them up at each mount
	inMemory    bool
	layered     bool // an overlay
	btrfs       bool
	automounts  bool // each of its folders becomes a mount when it is opened
}

func newFileSystems(keepLocks bool) *fileSystems {
	s := &fileSystems{
		watch: stall.NewWatch(stall.Limit), points: map[string]bool{}, keepLocks: keepLocks,
		byDevice: map[uint64]*fileSystem{}, byFolder: map[string]*fileSystem{}, unknown: map[string]*stall.Mount{},
	}
	for _, path := range mounttable.Points() {
		s.points[filepath.Base(path)] = true
	}
	return s
}

// behind returns the mount for calls to a path that may lead to any file system.
func (s *fileSystems) behind(path string) *stall.Mount {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unknown[path] == nil {
		s.unknown[path] = s.watch.Mount(path)
	}
	return s.unknown[path]
}

// of returns the file system of a file or folder that was reached from this one. Nil stays nil.
func (from *fileSystem) of(path string, id identity) *fileSystem {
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
	on = &fileSystem{all: s, mount: s.watch.Probed(path, func() bool { return answersProbe(path) })}
	var err error
	if on.traits, err = stall.Call(on.mount, func() (traits, error) { return traitsOf(path) }); isGone(err) {
		return on // the next of its files tells more
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byDevice[id.dev] = on
	return on
}

// folder is folderByPath for a backup.
func (s *fileSystems) folder(path string) *folder {
	s.mu.Lock()
	on := s.byFolder[path]
	s.mu.Unlock()
	if on == nil {
		_, on, _ = s.follow(path)
		s.mu.Lock()
		s.byFolder[path] = on
		s.mu.Unlock()
	}
	f := folderByPath(path)
	f.on = on
	return f
}

// follow is os.Stat. It also returns the file system of the result; after an error, the one that was asked.
func (s *fileSystems) follow(path string) (info fs.FileInfo, on *fileSystem, err error) {
	on = &fileSystem{all: s}
	if up := filepath.Dir(path); up != path {
		in, name := s.folder(up), filepath.Base(path)
		on.mount = in.mountOf(name)
		info, err = in.lstat(name)
	}
	if err == nil && (info == nil || info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) != 0) {
		on.mount = s.behind(path)
		info, err = stall.Call(on.mount, func() (fs.FileInfo, error) { return os.Stat(path) })
	}
	if err != nil {
		return nil, on, err
	}
	return info, on.of(path, fillSystem(new(Node), info)), nil
}

// stat is os.Stat.
func (s *fileSystems) stat(path string) (fs.FileInfo, error) {
	info, _, err := s.follow(path)
	return info, err
}

// lstat is os.Lstat.
func (s *fileSystems) lstat(path string) (fs.FileInfo, error) {
	if up := filepath.Dir(path); up != path {
		return s.folder(up).lstat(filepath.Base(path))
	}
	return s.stat(path)
}

// resolve is filepath.EvalSymlinks.
func (s *fileSystems) resolve(path string) (string, error) {
	_, on, err := s.follow(path)
	if err != nil {
		return "", err
	}
	return stall.Call(on.mount, func() (string, error) { return filepath.EvalSymlinks(path) })
}

// mount returns the mount of the folder itself. It is nil, and so calls are direct, unless a backup reads the folder.
func (f *folder) mount() *stall.Mount {
	if f.on == nil {
		return nil
	}
	return f.on.mount
}

// mayBeMount reports whether something is mounted under that name in any folder.
func (f *folder) mayBeMount(name string) bool { return f.on != nil && f.on.all.points[name] }

// mountOf returns the mount for a call to a name in the folder. A mount point that hangs must not cost the rest of the folder.
func (f *folder) mountOf(name string) *stall.Mount {
	if f.on != nil && f.on.mount.Err() == nil && (f.mayBeMount(name) || f.on.automounts) {
		return f.on.all.behind(filepath.Join(f.path, name))
	}
	return f.mount()
}

// quick returns the mount for calls that a local disk answers from memory, as a rule. There it is nil, because to watch
// such a call would take longer than to make it, and an unchanged backup makes few others.
func (on *fileSystem) quick() *stall.Mount {
	if on == nil || on.local && len(on.all.points) > 0 && !on.mount.HasHung() {
		return nil
	}
	return on.mount
}

// quickMountOf is mountOf for such a call.
func (f *folder) quickMountOf(name string) *stall.Mount {
	if f.on.quick() == nil && !f.mayBeMount(name) {
		return nil
	}
	return f.mountOf(name)
}
