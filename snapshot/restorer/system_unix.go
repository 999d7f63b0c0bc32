//go:build unix

package restorer

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// isFull reports whether a disk, or somebody's share of it, is full.
func isFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// lockAlone reports whether no other process has this file or folder; it is kept from them
// until it is closed.
func lockAlone(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil
}
