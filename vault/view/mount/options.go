package mount

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// Options say who may use a mount.
type Options struct {
	// AllowOther admits other users, as far as the stored owners and permissions do. Otherwise the user
	// who mounts reads everything, and no other user anything.
	AllowOther bool
	Ready      func() // called once the mount answers
}

// Why nothing is mounted.
var (
	ErrUnavailable = errors.New("FUSE is not available")
	ErrFolder      = errors.New("a mount needs an empty folder")
)

// CheckFolder refuses a mount point that is missing or has files: the mount would hide them, from
// backups too.
func CheckFolder(dir string) error {
	f, err := os.Open(dir + string(os.PathSeparator)) // the separator refuses a FIFO, which would block
	if err != nil {
		return fmt.Errorf("%w: %w", ErrFolder, err)
	}
	defer f.Close()
	switch _, err = f.Readdirnames(1); {
	case err == nil:
		return fmt.Errorf("%w: %s is not empty", ErrFolder, dir)
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("%w: %w", ErrFolder, err)
	}
	return nil
}
