package keptstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store/backupdir"
)

// This file holds the rule of where a store is: in a folder whose marker has its ID. Only Create makes that folder,
// so nothing is ever written in the place of a disk that is not mounted.

const (
	markerLabel = "a copy kept in space "
	markerHelp  = "\n\nThis folder holds a friend's encrypted backups. Reading them takes that friend's recovery kit:\n\n" +
		"    holdfast recover --phrase-file KIT --offsite THIS-FOLDER\n"
	maxMarker = 4 << 10

	databaseName = backupdir.KeptMarker + ".db"
	lockName     = backupdir.KeptMarker + ".lock"
	partFolder   = "holdfast-parts"
)

// IDIn returns the ID in a folder's marker, and "" if it has none.
func IDIn(dir string) string {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return ""
	}
	defer root.Close()
	id, _ := markerOf(root) // one that cannot be read is none
	return id
}

func markerOf(root *os.Root) (id string, _ error) {
	f, err := root.Open(backupdir.KeptMarker)
	if err != nil {
		return "", err
	}
	defer f.Close()
	p, err := io.ReadAll(io.LimitReader(f, maxMarker))
	line, _, _ := strings.Cut(string(p), "\n")
	if id, labelled := strings.CutPrefix(strings.TrimSpace(line), markerLabel); labelled {
		return id, nil
	}
	return "", err
}

// Create makes the folder the store's. Versions that are in it stay.
func (s *Store) Create() error {
	if err := atomicfile.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(filepath.Join(s.dir, backupdir.KeptMarker), []byte(markerLabel+s.id+markerHelp), 0o600); err != nil {
		return err
	}
	_, err := s.Usage() // a file system that cannot hold the database fails now
	return err
}

// open returns the folder, which cannot be unmounted until it is closed.
func (s *Store) open() (*os.Root, error) {
	root, err := linkguard.OpenRoot(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrAbsent
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAbsent, err)
	}
	id, err := markerOf(root)
	if id == s.id {
		return root, nil
	}
	root.Close()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAbsent, err)
	}
	return nil, fmt.Errorf("%w: its file %s is damaged, or is that of another copy", ErrAbsent, backupdir.KeptMarker)
}

// Destroy deletes the folder, whatever its locks. The marker goes last, so it can be repeated after an interruption.
func (s *Store) Destroy() error {
	root, err := s.open()
	if err != nil {
		return err
	}
	entries, err := fs.ReadDir(root.FS(), ".")
	for _, e := range entries {
		if e.Name() != backupdir.KeptMarker {
			err = errors.Join(err, root.RemoveAll(e.Name()))
		}
	}
	if err = errors.Join(err, root.Close()); err != nil {
		return err
	}
	if err := linkguard.Remove(filepath.Join(s.dir, backupdir.KeptMarker)); err != nil {
		return err
	}
	_ = linkguard.Remove(s.dir) // a mount point stays, and is empty
	return nil
}

// folders are those whose names must be flushed.
type folders map[string]bool

// addAbove adds all that lead to a file.
func (all folders) addAbove(file string) {
	for dir := file; dir != "."; all[dir] = true {
		dir = path.Dir(dir)
	}
}

// flush makes names durable, where the file system can. Windows and some shares cannot.
func (all folders) flush(root *os.Root) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	for dir := range all {
		d, err := root.Open(dir)
		if err == nil {
			err = errors.Join(d.Sync(), d.Close())
		}
		if atomicfile.UnlessUnable(err) != nil && !isAbsent(err) {
			return err
		}
	}
	return nil
}

func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
