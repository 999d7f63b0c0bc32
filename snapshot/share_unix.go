//go:build unix && !linux

package snapshot

import (
	"os"

	"golang.org/x/sys/unix"
)

// refresh does nothing: these systems have no call for it.
func refresh(*os.File, string) (done bool) { return false }

// hasFreshStamps reports whether a folder is on a local disk.
func (f *folder) hasFreshStamps() bool {
	var st unix.Statfs_t
	return unix.Statfs(f.path, &st) == nil && st.Flags&unix.MNT_LOCAL != 0
}
