//go:build unix

package restorer

import (
	"os"

	"golang.org/x/sys/unix"
)

// lockAlone reports whether no other process has this file or folder; it is kept from them
// until it is closed.
func lockAlone(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil
}
