package mounts

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// Identity returns the serial number of a folder's volume, or "". Formatting a disk changes it.
func Identity(dir string) string {
	path, err := windows.UTF16PtrFromString(dir)
	root := make([]uint16, windows.MAX_LONG_PATH)
	if err != nil || windows.GetVolumePathName(path, &root[0], uint32(len(root))) != nil {
		return ""
	}
	var serial uint32
	if windows.GetVolumeInformation(&root[0], nil, 0, &serial, nil, nil, nil, 0) != nil || serial == 0 {
		return ""
	}
	return fmt.Sprintf("%08x", serial)
}
