package identity

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"holdfast/internal/errkind"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

// This file holds how the file of saved keys is written and read.

// ErrOtherFile says that saved keys would replace a file that is not an earlier copy of them.
var ErrOtherFile = errkind.New(errkind.Invalid, "the file exists, and does not hold this node's saved keys")

// WriteSaved writes the file so that it survives a power cut. It replaces only an earlier copy for the same node,
// or a damaged one.
func WriteSaved(path string, s Saved) error {
	content, err := s.Encode()
	if err != nil {
		return err
	}
	switch earlier, err := ReadSaved(path); {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrSavedDamaged):
	case errors.Is(err, ErrNotSaved), err == nil && earlier.Cert.Node != s.Cert.Node:
		return fmt.Errorf("%w: %s", ErrOtherFile, path)
	case err != nil:
		return err
	}
	if err := atomicfile.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return atomicfile.SyncAbove(path)
}

// ReadSaved reads a file of saved keys. Like any key file, it is refused if others can read it.
func ReadSaved(path string) (Saved, error) {
	s, err := readSaved(path)
	if err != nil {
		return Saved{}, fmt.Errorf("read saved keys %s: %w", path, err)
	}
	return s, nil
}

func readSaved(path string) (Saved, error) {
	if err := checkBeginning(path); err != nil {
		return Saved{}, err
	}
	if err := checkGuard(path); err != nil {
		return Saved{}, err
	}
	p, err := typed.ReadFile(path, SavedLimit)
	if err != nil {
		return Saved{}, err
	}
	return ParseSaved(p)
}

// IsSavedFile reports whether a path leads to a regular file that begins as saved keys do.
func IsSavedFile(path string) bool { return checkBeginning(path) == nil }

// checkBeginning opens only a regular file, since a pipe can be read only once.
func checkBeginning(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return ErrNotSaved
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	start, err := io.ReadAll(io.LimitReader(f, int64(len(savedMagic))))
	if err != nil {
		return err
	}
	if !BeginsAsSaved(start) {
		return ErrNotSaved
	}
	return nil
}
