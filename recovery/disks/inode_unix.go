//go:build unix

package disks

import (
	"io/fs"
	"syscall"
)

// inodeOf returns a file's number, 0 if that is unknown, and whether it has several names. Info may be nil.
func inodeOf(info fs.FileInfo) (inode uint64, shared bool) {
	if info != nil {
		if st, ok := info.Sys().(*syscall.Stat_t); ok {
			return st.Ino, st.Nlink > 1
		}
	}
	return 0, false
}
