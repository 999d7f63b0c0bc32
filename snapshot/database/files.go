package database

import (
	"errors"
	"io"
	"math"
	"os"
	"time"

	"holdfast/internal/sqlitefile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
)

// Duplicate copies an open database that no program writes to, and the journals beside its path.
func Duplicate(db io.ReaderAt, path, to string) error {
	for _, suffix := range snapshot.JournalSuffixes() {
		if !isFile(path + suffix) {
			continue
		}
		journal, err := os.Open(path + suffix)
		if err == nil {
			err = errors.Join(write(to+suffix, journal), journal.Close())
		}
		if err != nil {
			return err
		}
	}
	return write(to, db)
}

func write(path string, content io.ReaderAt) error {
	f, err := linkguard.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(diskspace.Sparing(f), io.NewSectionReader(content, 0, math.MaxInt64), make([]byte, 256<<10))
	return errors.Join(err, f.Close())
}

func isFile(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

// hasDataInJournal reports whether a database's file alone may not be its state.
func hasDataInJournal(path string) bool {
	for _, suffix := range snapshot.JournalSuffixes() {
		if !isFile(path + suffix) {
			continue
		}
		start, size, err := startOf(path + suffix)
		if err != nil || sqlitefile.HoldsData(start[:], int64(size)) {
			return true
		}
	}
	return false
}

// startOf returns the first bytes of a file, and how many of them it has.
func startOf(path string) (start sqlitefile.Header, n int, err error) {
	f, err := os.Open(path)
	if err != nil {
		return start, 0, err
	}
	defer f.Close()
	if n, err = f.ReadAt(start[:], 0); err == io.EOF {
		err = nil
	}
	return start, n, err
}

// lastWrite returns when a database or one of its journals was last written.
func lastWrite(path string) (last time.Time) {
	for _, suffix := range append(snapshot.JournalSuffixes(), "") {
		if info, err := os.Stat(path + suffix); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}
