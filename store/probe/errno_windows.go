package probe

import (
	"syscall"

	"golang.org/x/sys/windows"
)

func readOnly(e syscall.Errno) bool { return e == windows.ERROR_WRITE_PROTECT || e == syscall.EROFS }

func full(e syscall.Errno) bool {
	return e == windows.ERROR_DISK_FULL || e == windows.ERROR_HANDLE_DISK_FULL || e == windows.ERROR_DISK_QUOTA_EXCEEDED || e == syscall.ENOSPC
}

// passing errors are the system's or the process's, and not the disk's.
func passing(e syscall.Errno) bool {
	return e == windows.ERROR_TOO_MANY_OPEN_FILES || e == windows.ERROR_NOT_ENOUGH_MEMORY || e == windows.ERROR_SHARING_VIOLATION
}
