//go:build unix

package probe

import "syscall"

func readOnly(e syscall.Errno) bool { return e == syscall.EROFS }

func full(e syscall.Errno) bool { return e == syscall.ENOSPC || e == syscall.EDQUOT }

// passing errors are the system's or the process's, and not the disk's.
func passing(e syscall.Errno) bool {
	switch e {
	case syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EINTR, syscall.EAGAIN:
		return true
	}
	return false
}
