package index

import (
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// sizeLimit returns how long the file may become; 0 if that is unknown. On Windows bbolt unmaps a
// file to extend it, and can no longer read it if that fails. Half of the free space is left for
// other writers.
func sizeLimit(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	var free uint64
	dir, err := windows.UTF16PtrFromString(filepath.Dir(path) + `\`)
	if err != nil || windows.GetDiskFreeSpaceEx(dir, &free, nil, nil) != nil {
		return 0
	}
	return int(min(uint64(info.Size())+free/2, math.MaxInt))
}
