package filesys

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

const zfsMagic = 0x2fc12fc1

// TraitsOf tells the traits of the file system of a path.
func TraitsOf(path string) (traits, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return traits{}, err
	}
	return traitsOfType(uint32(st.Type)), nil
}

func traitsOfType(kind uint32) traits {
	switch kind {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, zfsMagic:
		return traits{local: true, keepsInodes: true}
	case unix.BTRFS_SUPER_MAGIC:
		return traits{local: true, keepsInodes: true, btrfs: true}
	case unix.TMPFS_MAGIC:
		return traits{local: true, keepsInodes: true, inMemory: true}
	case unix.RAMFS_MAGIC, unix.HUGETLBFS_MAGIC:
		return traits{inMemory: true}
	case unix.OVERLAYFS_SUPER_MAGIC:
		return traits{local: true, layered: true}
	case unix.NFS_SUPER_MAGIC:
		return traits{keepsInodes: true}
	case unix.AUTOFS_SUPER_MAGIC:
		return traits{automounts: true}
	}
	return traits{}
}

// answersProbe makes a call that a share passes on to its server, as a rule. The path may have been removed since.
func answersProbe(path string) bool {
	_, err := TraitsOf(path)
	return err == nil || errors.Is(err, fs.ErrNotExist)
}
