package outfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/system/inuse"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/vault/restore"
)

// This file holds what becomes of the file that has an output's name.

// asideSuffix makes the old file's new name. A journal's own suffix comes after it, where SQLite looks for it.
const asideSuffix = ".before-restore"

func journalSuffixes() []string { return []string{"-journal", "-wal", snapshot.IndexSuffix} }

// old is what is in an output's way.
type old struct {
	exists   bool
	journals []string // their suffixes
	isKept   bool     // it is set aside, because it may be the only copy
}

// findOld looks at the path. IsDatabase and written describe the new file, if that is known.
func (f File) findOld(isDatabase bool, written sum) old {
	info, err := os.Lstat(f.Path)
	found := old{exists: err == nil}
	hasTransactions := false
	for _, suffix := range journalSuffixes() {
		if journal, err := os.Lstat(f.Path + suffix); err == nil && journal.Mode().IsRegular() {
			found.journals = append(found.journals, suffix)
			holdsData := journal.Size() > 0 && suffix != snapshot.IndexSuffix
			hasTransactions = hasTransactions || holdsData
		}
	}
	if !isDatabase && !filesys.FolderByPath(filepath.Dir(f.Path)).ShowsDatabase(filepath.Base(f.Path)) {
		found.journals, hasTransactions = nil, false // they only have such names
	}
	switch {
	case f.Overwrite:
	case hasTransactions:
		found.isKept = true
	case !found.exists:
	case !info.Mode().IsRegular():
		found.isKept = true
	case info.Size() > 0: // an empty file, as from mktemp, holds no work
		found.isKept = !f.isKnown(written)
	}
	return found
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

// takenName returns an existing name that the old file or one of its journals would get; "" if all are free.
func (f File) takenName() string {
	for _, suffix := range append([]string{""}, journalSuffixes()...) {
		if _, err := os.Lstat(f.Path + asideSuffix + suffix); err == nil {
			return f.Path + asideSuffix + suffix
		}
	}
	return ""
}

// checkAside refuses to replace what an earlier run has set aside.
func (f File) checkAside(found old) error {
	taken := f.takenName()
	if !found.isKept || taken == "" {
		return nil
	}
	err := fmt.Errorf("%s may be your own work, and cannot be set aside because %s exists; nothing was written", cli.FileName(f.Path), cli.FileName(taken))
	hint := "move one of them away and run the same command again, or name another file"
	return exit.WithHint(err, exit.Failed, hint+prose.Mark(!f.SharesFlag, "; --overwrite replaces the first"))
}

// displace takes what is old out of the way, and calls put. If that fails, everything gets its name back.
func (f File) displace(found old, put func() error) error {
	if err := f.checkAside(found); err != nil {
		return err
	}
	if !found.isKept {
		return f.dropJournals(found.journals, put)
	}
	suffixes := found.journals
	if found.exists {
		suffixes = append([]string{""}, suffixes...)
	}
	aside := f.Path + asideSuffix
	if err := f.moveBefore(suffixes, aside, put); err != nil {
		return err
	}
	f.App.Warn("%s was there already, and is now %s; remove that if you do not need it", cli.FileName(f.Path+suffixes[0]), cli.FileName(aside+suffixes[0]))
	return nil
}

// dropJournals removes journals, which would damage the new file, but only once that has its name.
func (f File) dropJournals(suffixes []string, put func() error) error {
	dropped := stagedPath(f.Path) + "-old"
	if err := f.moveBefore(suffixes, dropped, put); err != nil {
		return err
	}
	for _, suffix := range suffixes {
		_ = linkguard.Remove(dropped + suffix) // under this name it does no harm
	}
	return nil
}

// moveBefore renames the path with each suffix, and then calls put. It undoes that after an error.
func (f File) moveBefore(suffixes []string, to string, put func() error) error {
	undo := func(moved []string, err error) error {
		for _, suffix := range slices.Backward(moved) {
			err = errors.Join(err, linkguard.Rename(to+suffix, f.Path+suffix))
		}
		return err
	}
	for i, suffix := range suffixes {
		if err := linkguard.Rename(f.Path+suffix, to+suffix); err != nil {
			return undo(suffixes[:i], fmt.Errorf("set the old file aside: %w", err))
		}
	}
	if err := put(); err != nil {
		return undo(suffixes, err)
	}
	return nil
}

// realPath returns an absolute path without links above its last name, as far as that can be found out.
func realPath(path string) string {
	path = cli.Absolute(path)
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}
