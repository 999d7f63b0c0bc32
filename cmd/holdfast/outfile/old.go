package outfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/inuse"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/vault/restore"
)

// This file holds what becomes of the file that has an output's name.

func journalSuffixes() []string { return []string{"-journal", "-wal", snapshot.IndexSuffix} }

// oldJournals returns the suffixes of the journals at the path, and the name of one that has transactions. IsDatabase
// describes the new file, if that is known.
func (f File) oldJournals(isDatabase bool) (suffixes []string, withData string) {
	if !isDatabase && !filesys.FolderByPath(filepath.Dir(f.Path)).ShowsDatabase(filepath.Base(f.Path)) {
		return nil, "" // other files only have such names
	}
	for _, suffix := range journalSuffixes() {
		journal, err := os.Lstat(f.Path + suffix)
		if err != nil || !journal.Mode().IsRegular() {
			continue
		}
		suffixes = append(suffixes, suffix)
		if journal.Size() > 0 && suffix != snapshot.IndexSuffix {
			withData = f.Path + suffix
		}
	}
	return suffixes, withData
}

// checkJournals refuses a database that is in use, or has transactions that its file lacks.
func (f File) checkJournals(isDatabase bool) error {
	if err := f.checkUnused(); err != nil {
		return err
	}
	if _, withData := f.oldJournals(isDatabase); withData != "" && !f.Overwrite {
		return f.refuse(withData)
	}
	return nil
}

// mayReplace reports whether nothing is lost with what the path has.
//
// SPEC: An existing file is never renamed. It is replaced only in these cases:
func (f File) mayReplace() bool {
	info, err := os.Lstat(f.Path)
	switch {
	case f.Overwrite, err != nil: // the write meets any other error than absence
		return true
	case !info.Mode().IsRegular():
		return false
	case info.Size() == 0: // an empty file, as from mktemp, holds no work
		return true
	case f.isOwn():
		return true
	}
	return f.IsSaved != nil && f.IsSaved()
}

func (f File) refuse(path string) error {
	hint := "name another file, or add --overwrite to replace it"
	if f.SharesFlag {
		hint = "move it away, or name another file; --overwrite if-changed replaces it, and every restored file that differs too"
	}
	return exit.WithHint(fmt.Errorf("%s exists, and may hold your own work; nothing was written", cli.FileName(path)), exit.Failed, hint)
}

// checkUnused refuses a database that a program is using, whatever the flags.
func (f File) checkUnused() error {
	path := realPath(f.Path)
	db, found := inuse.NewFinder().Of(path)
	if !found {
		return nil
	}
	if _, err := os.Lstat(path); err != nil && !db.Deleted { // a new file in a server's folder replaces nothing
		return nil
	}
	refused := &restore.InUseError{Databases: []restore.InUse{{Database: db}}}
	return exit.WithHint(refused, exit.Busy, "stop the program and run the same command again, or name another file")
}

// dropJournals calls put while the journals have other names, and then removes them. If put fails, they are back.
//
// SPEC: A replaced database never meets its old journals.
func (f File) dropJournals(isDatabase bool, put func() error) (err error) {
	dropped := stagedPath(f.Path) + "-old"
	suffixes, _ := f.oldJournals(isDatabase)
	for _, suffix := range suffixes {
		if err := linkguard.Rename(f.Path+suffix, dropped+suffix); err != nil {
			return fmt.Errorf("remove the old journal: %w", err)
		}
		defer func() {
			if err != nil {
				err = errors.Join(err, linkguard.Rename(dropped+suffix, f.Path+suffix))
				return
			}
			_ = linkguard.Remove(dropped + suffix) // under this name it does no harm
		}()
	}
	return put()
}

// realPath returns an absolute path without links above its last name, as far as that can be found out.
func realPath(path string) string {
	path = cli.Absolute(path)
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}
