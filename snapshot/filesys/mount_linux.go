package filesys

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
)

// SameMount reports whether the thing of that name belongs to the mounted file system that
// the folder belongs to. False if the system does not say.
func (f *Folder) SameMount(name string) bool {
	dir, path := unix.AT_FDCWD, filepath.Join(f.path, name)
	at := f.path
	if f.self != nil {
		dir, path, at = int(f.self.Fd()), name, "."
	}
	return f.Ask(name, func(string) bool {
		in, ok := MountID(dir, at)
		if !ok {
			return false
		}
		id, ok := MountID(dir, path)
		return ok && id == in
	})
}

// MountedAt reports whether something is mounted at that name: another file system, or a folder
// of the same one. Where the system does not say, it is what has another device.
func (f *Folder) MountedAt(name string, foreign bool) bool {
	return f.Ask(name, func(name string) bool {
		in, ok := MountID(int(f.self.Fd()), ".")
		if !ok {
			return foreign
		}
		id, ok := MountID(int(f.self.Fd()), name)
		return ok && id != in || !ok && foreign
	})
}

// fromCache has the system describe a mount point by what it remembers, without asking the mount's server.
const fromCache = unix.AT_SYMLINK_NOFOLLOW | unix.AT_NO_AUTOMOUNT | unix.AT_STATX_DONT_SYNC

// CachedMount describes a folder or a file that is mounted at a name, without a call to its server. It returns nil for
// anything else.
func (f *Folder) CachedMount(name string) fs.FileInfo {
	if f.self == nil || !f.mayBeMount(name) || !f.MountedAt(name, false) {
		return nil
	}
	return stall.Ask(f.MountOf(name), func() fs.FileInfo {
		info := cachedInfo{name: name}
		if unix.Statx(int(f.self.Fd()), name, fromCache, unix.STATX_BASIC_STATS, &info.st) != nil {
			return nil
		}
		if kind := info.st.Mode & unix.S_IFMT; kind != unix.S_IFDIR && kind != unix.S_IFREG {
			return nil
		}
		return info
	})
}

// cachedInfo is the fs.FileInfo of CachedMount.
type cachedInfo struct {
	name string
	st   unix.Statx_t
}

func (c cachedInfo) Name() string       { return c.name }
func (c cachedInfo) Size() int64        { return int64(c.st.Size) }
func (c cachedInfo) IsDir() bool        { return c.st.Mode&unix.S_IFMT == unix.S_IFDIR }
func (c cachedInfo) ModTime() time.Time { return time.Unix(c.st.Mtime.Sec, int64(c.st.Mtime.Nsec)) }
func (c cachedInfo) Sys() any           { return &c.st }

func (c cachedInfo) Mode() fs.FileMode {
	if c.IsDir() {
		return snapshot.FileMode(int64(c.st.Mode)) | fs.ModeDir
	}
	return snapshot.FileMode(int64(c.st.Mode))
}

// MountID asks for nothing else: the system tells it also of what it tells nothing else of.
func MountID(dir int, path string) (uint64, bool) {
	var st unix.Statx_t
	err := unix.Statx(dir, path, fromCache, 0, &st)
	return st.Mnt_id, err == nil && st.Mask&unix.STATX_MNT_ID != 0
}

// IsLayered reports whether an open folder is on an overlay: what a container sees while it
// runs. What it has written lies in its layers. Podman leaves the empty folder there.
func IsLayered(f *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &st) == nil && st.Type == unix.OVERLAYFS_SUPER_MAGIC
}

// IsMemory reports whether an open folder is on a file system that is kept in memory.
func IsMemory(f *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &st) == nil && (uint32(st.Type) == unix.TMPFS_MAGIC || uint32(st.Type) == unix.RAMFS_MAGIC)
}
