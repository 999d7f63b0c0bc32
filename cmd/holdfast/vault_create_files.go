package main

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/atomicfile"
)

// kitFiles refuses files of a new vault that are there already, and one file for both: the words
// alone would take the place of the kit, which says where the vault is.
func (f createFlags) kitFiles() error {
	if err := absent(f.kit); err != nil || f.phraseOut == "" {
		return err
	}
	if oneFile(f.kit, f.phraseOut) {
		return usagef("--kit and --phrase-out are one file, %s; the kit has the words too: name another file, or leave out --phrase-out", f.phraseOut)
	}
	return absent(f.phraseOut)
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

// newFiles are the files with secrets that one run has created.
type newFiles []string

// write creates a file and never replaces one: since kitFiles looked, as while the confirmation
// waited, another run may have put the only copy of its vault's words there.
func (files *newFiles) write(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return cmp.Or(absent(path), err)
	}
	*files = append(*files, path)
	if err := f.Close(); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, []byte(text), 0o600)
}

func (files newFiles) remove() (errs error) {
	for _, path := range files {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = errors.Join(errs, err)
		}
	}
	return errs
}
