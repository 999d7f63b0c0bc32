package filesys

import (
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// kernelTypes are the file systems whose files the kernel makes up when they are read: some have no
// end, some wait for ever, and none can be restored. What programs keep in memory (tmpfs), and the
// nodes of devices (devtmpfs, devpts), are not among them.
var kernelTypes = []uint32{
	unix.PROC_SUPER_MAGIC, unix.SYSFS_MAGIC, unix.CGROUP_SUPER_MAGIC, unix.CGROUP2_SUPER_MAGIC,
	unix.DEBUGFS_MAGIC, unix.TRACEFS_MAGIC, unix.SECURITYFS_MAGIC, unix.AAFS_MAGIC, unix.SELINUX_MAGIC, unix.SMACK_MAGIC,
	unix.PSTOREFS_MAGIC, unix.BPF_FS_MAGIC, unix.EFIVARFS_MAGIC, unix.BINFMTFS_MAGIC, unix.NSFS_MAGIC,
	unix.RDTGROUP_SUPER_MAGIC, unix.XENFS_SUPER_MAGIC, unix.USBDEVICE_SUPER_MAGIC, unix.OPENPROM_SUPER_MAGIC,
	0x62656570, // configfs
	0x65735543, // fusectl
	0x67596969, // rpc_pipefs
	0x6e667364, // nfsd
	0x19800202, // mqueue
}

// BeginsKernel reports whether one of the kernel's own file systems is mounted at that name.
func (f *Folder) BeginsKernel(name string) bool {
	dir, path, at := unix.AT_FDCWD, filepath.Join(f.path, name), f.path
	if f.self != nil {
		dir, path, at = int(f.self.Fd()), name, "."
	}
	fd, err := unix.Openat(dir, path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	var kind unix.Statfs_t
	if unix.Fstatfs(fd, &kind) != nil || !slices.Contains(kernelTypes, uint32(kind.Type)) {
		return false
	}
	var in, there unix.Stat_t
	return unix.Fstatat(dir, at, &in, 0) == nil && unix.Fstat(fd, &there) == nil && in.Dev != there.Dev
}
