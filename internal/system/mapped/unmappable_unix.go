//go:build unix

package mapped

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/linkguard"
)

// Try returns ErrUnmappable if no database can be opened in a folder for that reason. It leaves nothing there.
func Try(dir string) error {
	f, err := linkguard.CreateTemp(dir, "map-")
	if err != nil {
		return err
	}
	defer linkguard.Remove(f.Name())
	defer f.Close()
	memory, err := unix.Mmap(int(f.Fd()), 0, os.Getpagesize(), unix.PROT_READ, unix.MAP_SHARED)
	if errors.Is(err, unix.ENODEV) {
		return ErrUnmappable
	} else if err != nil {
		return nil // opening a database will tell
	}
	return unix.Munmap(memory)
}
