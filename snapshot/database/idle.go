package database

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
)

// This file holds the rule for a database whose program does not give up its lock. Files that do not change while they
// are read are what a crash at that moment would leave, and SQLite recovers the last commit from those. That needs a
// journal on disk: with one in memory, nothing shows whether the file holds half of a transaction, unless the program
// has never written to it.
//
// SPEC: A locked database is copied with its journal, if neither changes meanwhile.

// pause is how long the files must have rested before they are copied without a lock. It only saves futile copies.
const pause = 200 * time.Millisecond

var errWritten = errors.New("it was written during the copy")

// copyWhenAble copies a database as soon as it gets the lock, or the program that has the lock is idle.
func (s source) copyWhenAble(ctx context.Context, to string) (exact bool, _ error) {
	deadline := time.Now().Add(s.wait)
	var before fileStates
	for wait := time.Duration(0); ; wait = min(pause, time.Until(deadline)) {
		err := s.lock(ctx, wait)
		if err == nil {
			return s.copyTo(ctx, to)
		}
		if !errors.Is(err, errLocked) {
			return false, err
		}
		now := s.states()
		hasRested := now.equal(before) || time.Since(lastWrite(s.path)) > pause
		if hasRested && s.isRecoverable() {
			if exact, err := s.copyIdle(to, now); !errors.Is(err, errWritten) {
				return exact, err
			}
		}
		if time.Now().After(deadline) {
			return false, errLocked
		}
		before = now
	}
}

// copyIdle copies the files without a lock, and recovers the copy. It reads them twice, since time stamps may lag.
func (s source) copyIdle(to string, before fileStates) (exact bool, err error) {
	err = Duplicate(s.file, s.path, to)
	if err == nil && !s.equalsCopy(to) {
		err = errWritten
	}
	if err == nil {
		exact, err = s.recoverCopy(to)
	}
	if !before.equal(s.states()) { // only here: a transaction across databases decides how the copy is recovered
		err = errWritten
	}
	if err != nil {
		for _, suffix := range append(snapshot.JournalSuffixes(), "-shm", "") {
			_ = linkguard.Remove(to + suffix) // there may be none
		}
	}
	return exact, err
}

// equalsCopy reports whether the database and its journals have the bytes of a duplicate.
func (s source) equalsCopy(to string) bool {
	for _, suffix := range snapshot.JournalSuffixes() {
		if !isFile(s.path+suffix) && !isFile(to+suffix) {
			continue
		}
		journal, err := os.Open(s.path + suffix)
		if err != nil {
			return false
		}
		isSame := equalsFile(journal, to+suffix)
		journal.Close()
		if !isSame {
			return false
		}
	}
	return equalsFile(s.file, to)
}

func equalsFile(content io.ReaderAt, path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	const size = 256 << 10
	a, b := make([]byte, size), make([]byte, size)
	for at := int64(0); ; at += size {
		n, errA := content.ReadAt(a, at)
		m, errB := f.ReadAt(b, at)
		if !bytes.Equal(a[:n], b[:m]) {
			return false
		}
		if cmp.Or(errA, errB) != nil {
			return errA == io.EOF && errB == io.EOF
		}
	}
}

// fileStates describe a database and then its journals; nil stands for a missing file.
type fileStates []fs.FileInfo

func (s source) states() (all fileStates) {
	for _, suffix := range append([]string{""}, snapshot.JournalSuffixes()...) {
		info, _ := os.Lstat(s.path + suffix)
		all = append(all, info)
	}
	return all
}

func (f fileStates) equal(other fileStates) bool {
	return slices.EqualFunc(f, other, func(a, b fs.FileInfo) bool {
		if a == nil || b == nil {
			return a == nil && b == nil
		}
		return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
	})
}

// isRecoverable reports whether the files of a locked database lead to its last commit.
func (s source) isRecoverable() bool { return keepsJournal(s.path) || s.isOlderThanLockHolder() }

// isOlderThanLockHolder reports whether the last write came before the start of the program that has the lock.
// A transaction that changes nothing takes the lock, and makes no journal.
func (s source) isOlderThanLockHolder() bool {
	started, isKnown := lockHolderStart(s.file)
	info, err := s.file.Stat()
	if !isKnown || err != nil {
		return false
	}
	lag := 20 * time.Millisecond                                   // of a time stamp behind the clock
	if info.ModTime().Nanosecond()%int(10*time.Millisecond) == 0 { // the file system rounds it
		lag = 2 * time.Second
	}
	return info.ModTime().Add(lag).Before(started)
}

// keepsJournal reports whether a database's program writes to a journal on disk before it changes the database. Each
// commit ends with a write to a rollback journal, so an unused one that is older than the database is a leftover.
func keepsJournal(path string) bool {
	if isFile(path+"-wal") || hasDataInJournal(path) {
		return true
	}
	const shrinking = 10 * time.Second // a commit cuts the database to its new size last
	journal, absent := os.Lstat(path + "-journal")
	db, err := os.Stat(path)
	if absent != nil || err != nil {
		return false
	}
	return journal.Mode().IsRegular() && db.ModTime().Sub(journal.ModTime()) < shrinking
}
