package snapshot

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// refresh does nothing: Windows has no call for it.
func refresh(*os.File, string) (done bool) { return false }

// hasFreshStamps reports whether a folder is on a local disk.
func (f *folder) hasFreshStamps() bool {
	root, err := windows.UTF16PtrFromString(filepath.VolumeName(f.path) + `\`)
	return err == nil && windows.GetDriveType(root) != windows.DRIVE_REMOTE
}
