package keyfile

import "golang.org/x/sys/unix"

// modeless reports whether a file is on FAT or exFAT.
func modeless(path string) bool {
	var s unix.Statfs_t
	if unix.Statfs(path, &s) != nil {
		return false
	}
	name := unix.ByteSliceToString(s.Fstypename[:])
	return name == "msdos" || name == "exfat"
}
