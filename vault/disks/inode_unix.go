//go:build unix

package disks

import (
	"io/fs"
	"syscall"
)

// inodeOf returns 0 if the number is unknown.
func inodeOf(e fs.DirEntry) uint64 {
	if info, err := e.Info(); err == nil {
		if st, ok := info.Sys().(*syscall.Stat_t); ok {
			return st.Ino
		}
	}
	return 0
}
