package restorer

import (
	"errors"
	"os"
	"syscall"
)

// isFull reports whether a disk is full: ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL.
func isFull(err error) bool {
	return errors.Is(err, syscall.Errno(39)) || errors.Is(err, syscall.Errno(112))
}

// lockAlone has nothing to do: such a system removes no file that another process has open.
func lockAlone(*os.File) bool { return true }
