package database

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/vfs"
)

var (
	errLocked   = errors.New("another program keeps it locked")
	errReplaced = errors.New("it was replaced during the backup")
)

// source is a database that is open for reading. The library's locks belong to its own descriptor, so that
// closing another one of the same file does not drop them, as it would drop POSIX locks.
type source struct {
	conn  *sqlite3.Conn // nil if SQLite must not open the file
	file  lockedFile
	close func()
	path  string
	wait  time.Duration
}

type lockedFile interface {
	io.ReaderAt
	Lock(vfs.LockLevel) error
	Stat() (fs.FileInfo, error)
}

// openSource opens a database, which must be locked before SQLite looks at it. While the lock is held no program removes
// its -wal and -shm, so SQLite never has to make them: as root's files they would lock the program out.
func (f *Folder) openSource(ctx context.Context, path string, info fs.FileInfo, wait time.Duration) (s source, err error) {
	s.wait = wait
	if s.path, err = filepath.EvalSymlinks(path); err != nil {
		return s, err
	}
	if f.KeepLocks {
		if s.file, s.close, err = openKeepingLocks(s.path, info); err != nil {
			return s, err
		}
	}
	if s.file == nil {
		if err := s.connect(ctx); err != nil {
			return s, err
		}
	}
	if now, err := s.file.Stat(); err != nil || !os.SameFile(info, now) {
		s.close()
		return s, errReplaced
	}
	return s, nil
}

// connect has SQLite open the file.
func (s *source) connect(ctx context.Context) error {
	vfs.Register(readOnlyName, readOnly{vfs.Find("").(vfs.VFSFilename)})
	conn, err := sqlite3.OpenFlags(uri(s.path, "vfs="+readOnlyName), sqlite3.OPEN_READONLY|sqlite3.OPEN_URI)
	if err != nil {
		return err
	}
	conn.SetInterrupt(ctx)
	handle, _ := conn.FileControl("main", sqlite3.FCNTL_FILE_POINTER)
	if wrapper, ok := handle.(vfs.FileUnwrap); ok {
		s.file, _ = wrapper.Unwrap().(lockedFile)
	}
	if s.file == nil {
		return errors.Join(sqlite3.CANTOPEN, conn.Close())
	}
	if err := conn.BusyTimeout(s.wait); err != nil {
		return errors.Join(err, conn.Close())
	}
	s.conn, s.close = conn, func() { conn.Close() }
	return nil
}

// AtRest is an archiver.Options.DatabaseAtRest. It takes a lock for a moment, since a program that keeps its
// journal in memory shows an unfinished write in no other way. It does not wait, and writes nothing.
// A database that its program keeps locked is at rest if it is recoverable, and no journal holds data.
func (f *Folder) AtRest(ctx context.Context, path string, info fs.FileInfo) bool {
	defer catch(new(error))
	s, err := f.openSource(ctx, path, info, 0)
	if err != nil {
		return false
	}
	defer s.close()
	showsWrites := s.lock(ctx, 0) == nil || s.isRecoverable()
	return showsWrites && !hasDataInJournal(s.path)
}

func (s source) lock(ctx context.Context, wait time.Duration) error {
	return awaitLock(ctx, wait, func() error { return s.file.Lock(vfs.LOCK_SHARED) })
}

// awaitLock asks often: a busy program leaves only short gaps between its commits.
func awaitLock(ctx context.Context, wait time.Duration, try func() error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, wait, errLocked)
	defer cancel()
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for try() != nil {
		select {
		case <-again.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// logs reports whether the database is in WAL mode.
func (s source) logs() bool {
	const readVersion, wal = 19, 2 // in the file's header
	var version [1]byte
	_, err := s.file.ReadAt(version[:], readVersion)
	return err == nil && version[0] == wal || isFile(s.path+"-wal")
}

// lacksIndex reports whether the database is in WAL mode and lacks a file that every connection to it needs.
func (s source) lacksIndex() bool {
	return s.logs() && !(isFile(s.path+"-wal") && isFile(s.path+"-shm"))
}

const readOnlyName = "holdfast-read-only"

// readOnly keeps SQLite from making, writing or removing a database or its journal.
type readOnly struct{ vfs.VFSFilename }

// OpenFilename implements vfs.VFSFilename.
func (r readOnly) OpenFilename(name *vfs.Filename, flags vfs.OpenFlag) (vfs.File, vfs.OpenFlag, error) {
	if !isFile(name.String()) { // opening a pipe would wait for ever
		return nil, 0, sqlite3.CANTOPEN
	}
	return r.VFSFilename.OpenFilename(name, flags&^(vfs.OPEN_READWRITE|vfs.OPEN_CREATE)|vfs.OPEN_READONLY)
}

// Delete implements vfs.VFS.
func (readOnly) Delete(string, bool) error { return sqlite3.READONLY }
