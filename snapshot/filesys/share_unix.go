//go:build unix && !linux

package filesys

import (
	"os"

	"golang.org/x/sys/unix"
)

// Refresh does nothing: these systems have no call for it.
func Refresh(*os.File, string) (done bool) { return false }

// HasFreshStamps reports whether a folder is on a local disk.
func (f *Folder) HasFreshStamps() bool {
	var st unix.Statfs_t
	return unix.Statfs(f.path, &st) == nil && st.Flags&unix.MNT_LOCAL != 0
}
