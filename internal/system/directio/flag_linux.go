package directio

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

func setDirect(f *os.File, on bool) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Control(func(fd uintptr) {
		flags, e := unix.FcntlInt(fd, unix.F_GETFL, 0)
		if failed = e; e != nil {
			return
		}
		if flags &^= unix.O_DIRECT; on {
			flags |= unix.O_DIRECT
		}
		_, failed = unix.FcntlInt(fd, unix.F_SETFL, flags)
	})
	return errors.Join(err, failed)
}

// isOnLocalDisk knows file systems by their type. FUSE hands on the pieces of a direct write in any order, which a
// mount that streams to a server cannot take.
//
// SPEC: Direct writes go only to file systems on a local disk.
func isOnLocalDisk(f *os.File) bool {
	const zfs, ntfs3 = 0x2fc12fc1, 0x7366746e
	var st unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &st) != nil {
		return false
	}
	switch uint32(st.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.BCACHEFS_SUPER_MAGIC, zfs,
		unix.MSDOS_SUPER_MAGIC, unix.EXFAT_SUPER_MAGIC, ntfs3, unix.OVERLAYFS_SUPER_MAGIC:
		return true
	}
	return false
}
