package filesys

import (
	"golang.org/x/sys/unix"

	"holdfast/snapshot"
)

// Birth returns when a name in an opened folder was created. That is unknown for every name on a share, which has its
// own clock and may fail to find an existing file.
func (f *Folder) Birth(name string) (_ snapshot.Time, known bool) {
	if !f.isLocal() {
		return snapshot.Time{}, false
	}
	var st unix.Statx_t
	err := unix.Statx(int(f.self.Fd()), name, unix.AT_SYMLINK_NOFOLLOW|unix.AT_NO_AUTOMOUNT, unix.STATX_BTIME, &st)
	return snapshot.Time{st.Btime.Sec, int64(st.Btime.Nsec)}, err == nil && st.Mask&unix.STATX_BTIME != 0
}

// isLocal reports whether an opened folder is known to be on a local file system.
func (f *Folder) isLocal() bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(f.self.Fd()), &st) == nil && traitsOfType(uint32(st.Type)).local
}
