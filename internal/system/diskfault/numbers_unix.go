//go:build unix

package diskfault

import "syscall"

func full() []syscall.Errno { return []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT} }

func readOnly() []syscall.Errno { return []syscall.Errno{syscall.EROFS} }

// failing has EBADMSG, by which file systems report a wrong checksum.
func failing() []syscall.Errno { return append(ofThisSystem(), syscall.EIO, syscall.EBADMSG) }

func silent() []syscall.Errno {
	return []syscall.Errno{syscall.ETIMEDOUT, syscall.ENOLINK, syscall.ENODEV, syscall.ENOTCONN}
}
