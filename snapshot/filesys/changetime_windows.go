package filesys

import (
	"io/fs"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/windows"

	"holdfast/snapshot"
)

// basicInfo is FILE_BASIC_INFO. Times are in 100 ns since 1601.
type basicInfo struct {
	created, accessed, written, changed int64
	attributes                          uint32
	_                                   uint32
}

// ChangeTime is when a file was last changed in any way: programs that keep an encrypted disk in a
// file set its mtime back. It is zero where the system does not say, and for a file that lies in a
// cloud alone: that one changes when it is put there, and would be fetched to be read again.
func (f *Folder) ChangeTime(name string, info fs.FileInfo) snapshot.Time {
	if InCloud(info) {
		return snapshot.Time{}
	}
	path, err := windows.UTF16PtrFromString(filepath.Join(f.path, name))
	if err != nil {
		return snapshot.Time{}
	}
	const shared = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	const itself = windows.FILE_FLAG_OPEN_REPARSE_POINT | windows.FILE_FLAG_BACKUP_SEMANTICS
	h, err := windows.CreateFile(path, windows.FILE_READ_ATTRIBUTES, shared, nil, windows.OPEN_EXISTING, itself, 0)
	if err != nil {
		return snapshot.Time{}
	}
	defer windows.CloseHandle(h)
	var basic basicInfo
	err = windows.GetFileInformationByHandleEx(h, windows.FileBasicInfo, (*byte)(unsafe.Pointer(&basic)), uint32(unsafe.Sizeof(basic)))
	if err != nil || basic.changed <= 0 {
		return snapshot.Time{}
	}
	const second, until1970 = 1e7, 11644473600
	return snapshot.Time{basic.changed/second - until1970, basic.changed % second * 100}
}
