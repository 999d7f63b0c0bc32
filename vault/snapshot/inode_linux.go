package snapshot

import "golang.org/x/sys/unix"

const zfsMagic = 0x2fc12fc1

// keepsInodes reports whether files keep their inode numbers on the file system of a path. Sticks and
// many shares make them up at each mount: all their files would be read every time.
func keepsInodes(path string) (bool, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return false, err
	}
	switch uint32(st.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC, unix.NFS_SUPER_MAGIC, zfsMagic:
		return true, nil
	}
	return false, nil
}
