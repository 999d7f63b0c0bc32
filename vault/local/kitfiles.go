package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/errkind"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

var (
	// ErrFileExists says that a file with keys would be replaced.
	ErrFileExists = errkind.New(errkind.Invalid, "already exists; name another file")
	// ErrOneFile says that the words alone would replace the kit, which also says where the vault is.
	ErrOneFile = errkind.New(errkind.Invalid, "--kit and --phrase-out are one file")
)

// Absent returns ErrFileExists if anything is at path.
func Absent(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s %w", path, ErrFileExists)
	}
	return nil
}

// KitFiles writes the recovery kit of a new vault. It never replaces a file, and removes only its own.
type KitFiles struct {
	Kit   string
	Words string // a second file with the words alone; none if empty

	written []string
}

// Check refuses files that exist, and one file for both.
func (f *KitFiles) Check() error {
	if err := Absent(f.Kit); err != nil || f.Words == "" {
		return err
	}
	if oneFile(f.Kit, f.Words) {
		return fmt.Errorf("%w, %s; the kit has the words too: name another file, or leave out --phrase-out", ErrOneFile, f.Words)
	}
	return Absent(f.Words)
}

// oneFile reports whether two paths at which nothing is yet would be one file, on any disk: some
// take kit.txt and KIT.txt for one name.
func oneFile(a, b string) bool {
	fold := func(path string) string { return strings.ToLower(norm.NFC.String(filepath.Base(path))) }
	if fold(a) != fold(b) {
		return false
	}
	inA, errA := os.Stat(filepath.Dir(a))
	inB, errB := os.Stat(filepath.Dir(b))
	return errA == nil && errB == nil && os.SameFile(inA, inB)
}

// Write creates the files. It fails if one has appeared since Check: it may hold the only copy of
// another vault's words.
func (f *KitFiles) Write(k Kit) error {
	if err := f.create(f.Kit, k.Text()); err != nil || f.Words == "" {
		return err
	}
	return f.create(f.Words, k.Entropy.Phrase()+"\n")
}

func (f *KitFiles) create(path, text string) error {
	file, err := linkguard.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s %w", path, ErrFileExists)
	}
	if err != nil {
		return err
	}
	f.written = append(f.written, path)
	if err := file.Close(); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, []byte(text), 0o600)
}

// WriteNew writes one more file as a kit is written: readable by its owner alone, and never over
// another. If it fails, it leaves no file.
func WriteNew(path string, content []byte) error {
	var f KitFiles
	if err := f.create(path, string(content)); err != nil {
		return errors.Join(err, f.Remove())
	}
	return nil
}

// Remove removes what Write created. The kit of a vault that was not made would open nothing.
func (f *KitFiles) Remove() (errs error) {
	for _, path := range f.written {
		if err := linkguard.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = errors.Join(errs, err)
		}
	}
	return errs
}
