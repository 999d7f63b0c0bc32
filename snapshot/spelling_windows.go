package snapshot

import (
	"path/filepath"
	"strings"
	"syscall"
)

const ignoresCase = true

// nameOnDisk returns the last name of a path in the case that its folder lists, or as it is if that is not known.
func nameOnDisk(path string) string {
	name := filepath.Base(path)
	wide, err := syscall.UTF16PtrFromString(path)
	if err != nil {
		return name
	}
	var found syscall.Win32finddata
	search, err := syscall.FindFirstFile(wide, &found)
	if err != nil {
		return name
	}
	defer syscall.FindClose(search)
	if listed := syscall.UTF16ToString(found.FileName[:]); strings.EqualFold(listed, name) { // not the long form of PROGRA~1
		return listed
	}
	return name
}
