package snapshot

import (
	"io"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// readFlags keep an open from waiting for a pipe that has taken a file's place;
// quietFlags leave the access time alone, which the owner of a file may ask for.
const (
	readFlags  = unix.O_NONBLOCK | unix.O_NOFOLLOW
	quietFlags = unix.O_NOATIME
)

// fillSystem adds owner, status change and device number.
func fillSystem(n *Node, info fs.FileInfo) identity {
	if cached, ok := info.(cachedInfo); ok {
		st := &cached.st
		n.UID, n.GID, n.CTime = int64(st.Uid), int64(st.Gid), Time{st.Ctime.Sec, int64(st.Ctime.Nsec)}
		return identity{unix.Mkdev(st.Dev_major, st.Dev_minor), st.Ino, uint64(st.Nlink), true}
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return identity{}
	}
	n.UID, n.GID = int64(st.Uid), int64(st.Gid)
	n.CTime = statusChange(st)
	if n.Type == Char || n.Type == Block {
		n.Dev = int64(unix.Major(uint64(st.Rdev)))<<32 | int64(unix.Minor(uint64(st.Rdev)))
	}
	return identity{uint64(st.Dev), st.Ino, uint64(st.Nlink), true}
}

// sparse reports whether a file takes less room than its length.
func sparse(info fs.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	return ok && int64(st.Blocks)*512 < st.Size
}

// knowsHoles reports whether a file system can be believed where it says that a file has a
// hole. ZFS says so of data that is not on its disks yet, and what a share says may come from
// there.
func knowsHoles(f *os.File) bool {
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

// findExtents asks where the data of a file is, up to size. A file without
// holes, or a system that does not say, gives one piece.
func findExtents(f io.Seeker, size int64) ([]int64, error) {
	var e extents
	for at := int64(0); at < size; {
		data, err := f.Seek(at, unix.SEEK_DATA)
		if cause(err) == unix.ENXIO {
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
		e.add(data, at-data)
	}
	return e.pairs, nil
}
