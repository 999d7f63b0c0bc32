package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/ncruces/go-sqlite3"

	"holdfast/vault/snapshot"
)

// errOpened says that a program opened a database while its files were copied as those of a closed one.
var errOpened = errors.New("a program opened it during the copy")

// Folder is a private folder for copies, which one backup uses at a time.
type Folder struct {
	Path string
	Wait time.Duration // for a program that has locked its database; 0 is 30 seconds

	waited atomic.Bool // in vain, so that later waits are a tenth as long: a browser keeps dozens locked
}

// Clear removes the folder, with what a killed backup has left there.
func (f *Folder) Clear() error { return os.RemoveAll(f.Path) }

// Copy is a snapshot.ArchiveOptions.CopyDatabase. A program with a rollback journal cannot commit until it returns.
// Where the system allows it, the copy has no name by then, so that a kill leaves nothing behind.
func (f *Folder) Copy(ctx context.Context, path string, info fs.FileInfo) (copied *os.File, done func(), err error) {
	var dir string
	if err = os.MkdirAll(f.Path, 0o700); err == nil {
		dir, err = os.MkdirTemp(f.Path, "")
	}
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	to := filepath.Join(dir, "copy")
	if err = f.copyTo(ctx, path, info, to); errors.Is(err, errOpened) {
		err = f.copyTo(ctx, path, info, to+"2")
		to += "2"
	}
	if err == nil {
		copied, err = os.Open(to)
	}
	return copied, func() { copied.Close(); os.RemoveAll(dir) }, err
}

func (f *Folder) copyTo(ctx context.Context, path string, info fs.FileInfo, to string) (err error) {
	defer catch(&err)
	wait := cmp.Or(f.Wait, 30*time.Second)
	if f.waited.Load() {
		wait /= 10
	}
	src, err := openSource(ctx, path, info, wait)
	if err != nil {
		f.waited.CompareAndSwap(false, errors.Is(err, errLocked))
		return err
	}
	defer src.Close()
	if src.lacksIndex() {
		return src.recoverTo(to)
	}
	if err = src.backupTo(ctx, to); !errors.Is(err, sqlite3.READONLY_ROLLBACK) {
		return err
	}
	if err := src.lock(ctx); err != nil { // SQLite gave it up with its error
		return err
	}
	return src.recoverTo(to)
}

// backupTo is SQLite's online backup, within one read transaction: without that, each commit would start it again.
func (s source) backupTo(ctx context.Context, to string) error {
	const pagesAtOnce = 4096
	if err := s.Exec("BEGIN; PRAGMA schema_version"); err != nil {
		return err
	}
	b, err := s.BackupInit("main", uri(to, "_pragma=journal_mode(off)&_pragma=synchronous(off)"))
	if err != nil {
		return err
	}
	for done := false; !done && err == nil; {
		done, err = b.Step(pagesAtOnce)
		err = cmp.Or(err, ctx.Err())
	}
	return cmp.Or(err, b.Close())
}

// recoverTo copies a database that SQLite cannot read without writing beside it: a closed one in WAL mode, or one that
// a crash has left. SQLite then finishes or undoes its transactions in the copy.
//
// The shared lock keeps a rollback from starting. It does not stop a writer in WAL mode, but that one needs the
// -shm file, and cannot remove it again while the lock is held.
func (s source) recoverTo(to string) error {
	if err := Duplicate(s.file, s.path, to); err != nil {
		return err
	}
	if s.logs() && !s.lacksIndex() {
		return errOpened
	}
	c, err := sqlite3.OpenFlags(to, sqlite3.OPEN_READWRITE)
	if err != nil {
		return err
	}
	return errors.Join(c.Exec("PRAGMA schema_version; PRAGMA wal_checkpoint(truncate)"), c.Close())
}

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
	return write(to, io.NewSectionReader(db, 0, math.MaxInt64))
}

func write(path string, content io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}

func isFile(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

func uri(path, query string) string { return "file:" + url.PathEscape(path) + "?" + query }

// catch makes an error of a panic, by which the library reports that SQLite has run out of memory.
func catch(err *error) {
	if fault := recover(); fault != nil {
		*err = fmt.Errorf("SQLite has failed: %v", fault)
	}
}
