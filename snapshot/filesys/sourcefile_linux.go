package filesys

import (
	"os"

	"golang.org/x/sys/unix"
)

// hideFromChildren takes a file out of the process's table of descriptors, while a call still hangs in it. A hook that
// inherited the descriptor would close it as it starts, and so wait for the mount too.
func hideFromChildren(f *os.File) {
	null, err := unix.Open(os.DevNull, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(null)
	if raw, err := f.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.Dup3(null, int(fd), unix.O_CLOEXEC) }) // without it, only hooks may wait
	}
}

// readCached reads as much as the page cache has from an offset on, and never waits for the disk. A result of 0 does
// not mean that the file ends there.
func readCached(f *os.File, p []byte, at int64) (n int) {
	if raw, err := f.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _ = unix.Preadv2(int(fd), [][]byte{p}, at, unix.RWF_NOWAIT) }) // an ordinary read reports any error
	}
	return max(n, 0)
}
