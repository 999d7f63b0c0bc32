package filesys

import (
	"io/fs"
	"syscall"

	"golang.org/x/sys/windows"
)

// ModeOf returns the mode by which a file's type is judged.
func ModeOf(info fs.FileInfo) fs.FileMode {
	return usualMode(info.Mode(), attributes(info)&windows.FILE_ATTRIBUTE_DIRECTORY != 0)
}

// InCloud reports whether a file has to be fetched from a cloud before it can be read. A share may say
// the same of files that it keeps on slow disks: these are none.
func InCloud(info fs.FileInfo) bool {
	const recalled = windows.FILE_ATTRIBUTE_OFFLINE | windows.FILE_ATTRIBUTE_RECALL_ON_OPEN | windows.FILE_ATTRIBUTE_RECALL_ON_DATA_ACCESS
	return info.Mode()&fs.ModeIrregular != 0 && attributes(info)&recalled != 0
}

func attributes(info fs.FileInfo) uint32 {
	if data, ok := info.Sys().(*syscall.Win32FileAttributeData); ok {
		return data.FileAttributes
	}
	return 0
}
