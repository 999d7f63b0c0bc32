package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/ncruces/go-sqlite3"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// errOpened says that a program opened a database while its files were copied as those of a closed one.
var errOpened = errors.New("a program opened it during the copy")

// errIndexInUse says that a database in WAL mode is left to SQLite, which joins its other connections.
var errIndexInUse = errors.New("its index is in use")

// readSchema fails for a database that is encrypted, even if its header is not.
const readSchema = "SELECT count(*) FROM sqlite_schema"

// copyTo makes a consistent copy, while the lock is held. Unless a journal holds data, that is exact: it has the bytes of the file.
func (s source) copyTo(ctx context.Context, to string) (exact bool, err error) {
	if s.lacksIndex() {
		return s.recoverTo(to)
	}
	if !s.logs() && s.copyExactly(to) { // the lock keeps writers out
		return true, nil
	}
	if s.logs() {
		thaw, err := s.freezeLog(ctx)
		if err == nil {
			return s.recoverFrozen(to, thaw)
		}
		if s.conn == nil {
			return false, err
		}
	}
	if s.conn == nil { // the journal undoes what a crash has left in the file, and changes nothing otherwise
		return s.recoverTo(to)
	}
	switch err := s.conn.Exec("BEGIN;" + readSchema); {
	case errors.Is(err, sqlite3.READONLY_ROLLBACK):
		if err := s.lock(ctx, s.wait); err != nil { // SQLite gave it up with its error
			return false, err
		}
		return s.recoverTo(to)
	case err != nil:
		return false, unreadable(s.path, err)
	case s.logs() && s.copyExactly(to): // a transaction that began with an empty -wal keeps checkpoints out
		return true, nil
	}
	return false, s.backupTo(ctx, to)
}

// copyExactly copies the file if it alone is the database. After a failure SQLite's backup may still work, because
// that skips the page which a writer locks on Windows.
func (s source) copyExactly(to string) bool {
	if hasDataInJournal(s.path) {
		return false
	}
	err := write(to, s.file)
	if err != nil {
		_ = linkguard.Remove(to) // there may be none
	}
	return err == nil
}

// backupTo is SQLite's online backup. It needs an open transaction: without that, each commit would start it again.
func (s source) backupTo(ctx context.Context, to string) error {
	const pagesAtOnce = 64
	b, err := s.conn.BackupInit("main", uri(to, "_pragma=journal_mode(off)&_pragma=synchronous(off)&_pragma=cache_size(64)"))
	if err != nil {
		return err
	}
	for done := false; !done && err == nil; {
		done, err = b.Step(pagesAtOnce)
		err = cmp.Or(err, ctx.Err(), diskspace.Allow(filepath.Dir(to), 0))
	}
	return cmp.Or(err, b.Close())
}

// recoverTo copies a database that SQLite cannot read without writing beside it: a closed one in WAL mode, or one that
// a crash has left. SQLite then finishes or undoes its transactions in the copy.
//
// The shared lock keeps a rollback from starting. It does not stop a writer in WAL mode, but that one needs the
// -shm file, and cannot remove it again while the lock is held.
func (s source) recoverTo(to string) (exact bool, err error) {
	if err := Duplicate(s.file, s.path, to); err != nil {
		return false, err
	}
	if s.logs() && !s.lacksIndex() {
		return false, errOpened
	}
	return s.recoverCopy(to)
}

// recoverFrozen copies a database whose -wal can only grow. Each part of such a -wal ends with a commit, or with frames
// that SQLite ignores.
func (s source) recoverFrozen(to string, thaw func()) (exact bool, _ error) {
	err := Duplicate(s.file, s.path, to)
	thaw()
	if err != nil {
		return false, err
	}
	return s.recoverCopy(to)
}

// recoverCopy has SQLite finish or undo the transactions in the journals of a duplicate.
func (s source) recoverCopy(to string) (exact bool, _ error) {
	if !hasDataInJournal(to) {
		return true, nil
	}
	c, err := openPrivate(to)
	if err != nil {
		return false, err
	}
	if err = c.Exec(readSchema + "; PRAGMA wal_checkpoint(truncate)"); err != nil {
		err = unreadable(to, err)
	}
	return false, errors.Join(err, c.Close())
}

// openPrivate opens a copy for writing, if there is room to move its -wal into it.
func openPrivate(path string) (*sqlite3.Conn, error) {
	if log, err := os.Stat(path + "-wal"); err == nil {
		if err := diskspace.Allow(filepath.Dir(path), log.Size()); err != nil {
			return nil, err
		}
	}
	return sqlite3.OpenFlags(path, sqlite3.OPEN_READWRITE)
}

func uri(path, query string) string { return "file:" + url.PathEscape(path) + "?" + query }

// catch makes an error of a panic, by which the library reports that SQLite has run out of memory.
func catch(err *error) {
	if fault := recover(); fault != nil {
		*err = fmt.Errorf("SQLite has failed: %v", fault)
	}
}
