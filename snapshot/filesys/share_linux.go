package filesys

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// Refresh has the kernel renew what it has cached of a path, and reports whether that worked. The path is relative to
// an open file, unless that is nil.
func Refresh(in *os.File, path string) (done bool) {
	ask := func(fd int) {
		const flags = unix.AT_STATX_FORCE_SYNC | unix.AT_EMPTY_PATH | unix.AT_SYMLINK_NOFOLLOW | unix.AT_NO_AUTOMOUNT
		done = unix.Statx(fd, path, flags, unix.STATX_BASIC_STATS, new(unix.Statx_t)) == nil
	}
	if in == nil {
		ask(unix.AT_FDCWD)
	} else if raw, err := in.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { ask(int(fd)) }) // it fails only for a closed file
	}
	return done
}

// HasFreshStamps reports whether refresh reaches the server of an opened folder. Some clients have a cache of their own.
func (f *Folder) HasFreshStamps() bool {
	ownCache := []string{"9p", "vboxsf", "fuse.sshfs", "fuse.rclone", "fuse.s3fs", "fuse.gcsfuse", "fuse.juicefs", "fuse.glusterfs", "fuse.gvfsd-fuse"}
	return Refresh(f.self, "") && !slices.Contains(ownCache, f.mountType("."))
}
