package filesys

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// Refresh does nothing: Windows has no call for it.
func Refresh(*os.File, string) (done bool) { return false }

// HasFreshStamps reports whether a folder is on a local disk.
func (f *Folder) HasFreshStamps() bool {
	root, err := windows.UTF16PtrFromString(filepath.VolumeName(f.path) + `\`)
	return err == nil && windows.GetDriveType(root) != windows.DRIVE_REMOTE
}
