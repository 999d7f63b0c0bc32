package logstore

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData flushes a file's bytes and its length.
func syncData(f *os.File) error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
