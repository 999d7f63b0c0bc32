package probe

import (
	"syscall"

	"golang.org/x/sys/windows"
)

// passing errors are the system's or the process's, and not the disk's.
func passing(e syscall.Errno) bool {
	return e == windows.ERROR_TOO_MANY_OPEN_FILES || e == windows.ERROR_NOT_ENOUGH_MEMORY || e == windows.ERROR_SHARING_VIOLATION
}
