//go:build unix

package probe

import "syscall"

// passing errors are the system's or the process's, and not the disk's.
func passing(e syscall.Errno) bool {
	switch e {
	case syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EINTR, syscall.EAGAIN:
		return true
	}
	return false
}
