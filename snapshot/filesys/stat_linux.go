package filesys

import (
	"io"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
)

// ReadFlags keep an open from waiting for a pipe that has taken a file's place;
// quietFlags leave the access time alone, which the owner of a file may ask for.
const (
	ReadFlags  = unix.O_NONBLOCK | unix.O_NOFOLLOW
	quietFlags = unix.O_NOATIME
)

// FillSystem adds owner, status change and device number.
func FillSystem(n *snapshot.Node, info fs.FileInfo) Identity {
	if cached, ok := info.(cachedInfo); ok {
		st := &cached.st
		n.UID, n.GID, n.CTime = int64(st.Uid), int64(st.Gid), snapshot.Time{st.Ctime.Sec, int64(st.Ctime.Nsec)}
		return Identity{unix.Mkdev(st.Dev_major, st.Dev_minor), st.Ino, uint64(st.Nlink), true}
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Identity{}
	}
	n.UID, n.GID = int64(st.Uid), int64(st.Gid)
	n.CTime = statusChange(st)
	if n.Type == snapshot.Char || n.Type == snapshot.Block {
		n.Dev = int64(unix.Major(uint64(st.Rdev)))<<32 | int64(unix.Minor(uint64(st.Rdev)))
	}
	return Identity{uint64(st.Dev), st.Ino, uint64(st.Nlink), true}
}

// Sparse reports whether a file takes less room than its length.
func Sparse(info fs.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	return ok && int64(st.Blocks)*512 < st.Size
}

// KnowsHoles reports whether a file system can be believed where it says that a file has a
// hole. ZFS says so of data that is not on its disks yet, and what a share says may come from
// there.
func KnowsHoles(f *os.File) bool {
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(f.Fd()), &st); err != nil {
		return false
	}
	switch int64(st.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC:
		return true
	}
	return false
}

// FindExtents asks where the data of a file is, up to size. A file without
// holes, or a system that does not say, gives one piece.
func FindExtents(f io.Seeker, size int64) ([]int64, error) {
	var e snapshot.Extents
	for at := int64(0); at < size; {
		data, err := f.Seek(at, unix.SEEK_DATA)
		if Cause(err) == unix.ENXIO {
			break
		}
		if err != nil {
			return nil, err
		}
		if data >= size {
			break
		}
		hole, err := f.Seek(data, unix.SEEK_HOLE)
		if err != nil {
			return nil, err
		}
		at = min(max(hole, data+1), size) // a hole may have been punched there between the two calls
		e.Add(data, at-data)
	}
	return e.Pairs(), nil
}
