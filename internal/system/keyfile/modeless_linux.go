package keyfile

import "golang.org/x/sys/unix"

// modeless reports whether a file is on FAT or exFAT.
func modeless(path string) bool {
	var s unix.Statfs_t
	return unix.Statfs(path, &s) == nil && (s.Type == unix.MSDOS_SUPER_MAGIC || s.Type == unix.EXFAT_SUPER_MAGIC)
}
