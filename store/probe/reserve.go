package probe

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// ReserveName is the folder of a disk's reserve, beside what it is kept for.
const ReserveName = "reserve"

// The reserve is so many files, for a disk can also run out of inodes.
const (
	reserveFiles = 64
	reserveFile  = 64 << 10
	// ReserveSize is what the reserve takes.
	ReserveSize = reserveFiles * reserveFile
)

// KeepReserve makes the reserve in dir, or completes it. Its files are nobody's data: whoever
// finds the disk full may remove them.
func KeepReserve(dir string) error {
	folder := filepath.Join(dir, ReserveName)
	if err := owner.Mkdir(folder, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	entries, err := os.ReadDir(folder)
	if err != nil || len(entries) >= reserveFiles {
		return err
	}
	// No zeros, which some file systems do not store.
	noise := make([]byte, reserveFile)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(noise)
	for i := range reserveFiles {
		path := filepath.Join(folder, strconv.Itoa(i))
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := errors.Join(linkguard.WriteFile(path, noise, 0o600), owner.Take(path)); err != nil {
			return errors.Join(err, linkguard.Remove(path))
		}
	}
	return nil
}

// UseReserve gives the reserve back to the disk, and reports whether there was any. Whatever else
// is in a folder of that name stays.
func UseReserve(dir string) (freed bool, err error) {
	for i := range reserveFiles {
		gone := linkguard.Remove(filepath.Join(dir, ReserveName, strconv.Itoa(i)))
		freed = freed || gone == nil
		if !errors.Is(gone, fs.ErrNotExist) {
			err = errors.Join(err, gone)
		}
	}
	return freed, err
}
