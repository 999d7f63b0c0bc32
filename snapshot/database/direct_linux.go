package database

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/ncruces/go-sqlite3/vfs"
	"golang.org/x/sys/unix"

	"holdfast/internal/system/inuse"
)

// This file takes SQLite's locks without SQLite. The library closes the files that it opens, which would end the POSIX
// locks of the calling program. It also rebuilds a -shm that no program is using, and so would write to the source.

// The bytes that SQLite locks in a database, and in its -shm.
const (
	pendingByte = 1 << 30
	sharedStart = pendingByte + 2
	sharedSize  = 510

	firstReaderByte = 123 // a checkpoint needs it to write to the database
	lastReaderByte  = 127 // a writer needs it to start the -wal again
	inUseByte       = 128 // each connection holds it
)

// directFile is open for reading. Its locks belong to its descriptor.
type directFile struct{ *os.File }

// openDirect opens a file that info describes. It never waits for a pipe.
func openDirect(path string, info fs.FileInfo) (directFile, error) {
	if file := inuse.Reopen(info); file != nil {
		return directFile{file}, nil
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0)
	return directFile{file}, err
}

func (f directFile) setLock(kind int16, start, size int64) error {
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind, Start: start, Len: size})
}

// Lock takes a reader's lock on a database, as SQLite does: not while a writer waits for the readers to leave.
func (f directFile) Lock(vfs.LockLevel) error {
	if err := f.setLock(unix.F_RDLCK, pendingByte, 1); err != nil {
		return err
	}
	err := f.setLock(unix.F_RDLCK, sharedStart, sharedSize)
	return errors.Join(err, f.setLock(unix.F_UNLCK, pendingByte, 1))
}

// release ends the file's locks, and none of the rest of the process.
func (f directFile) release() {
	_ = f.setLock(unix.F_UNLCK, 0, 0) // that fails only where no lock can be taken
	inuse.Close(f.File)
}

// openKeepingLocks opens a database without SQLite.
func openKeepingLocks(path string, info fs.FileInfo) (file lockedFile, release func(), _ error) {
	f, err := openDirect(path, info)
	return f, f.release, err
}

// freezeLog lets the -wal of a database only grow, and keeps its file as it is, until thaw is called. Writers go on.
// It returns errIndexInUse if SQLite can read the database without harm.
func (s source) freezeLog(ctx context.Context) (thaw func(), _ error) {
	info, err := os.Lstat(s.path + "-shm")
	if err != nil {
		return nil, err
	}
	index, err := openDirect(s.path+"-shm", info)
	if err != nil {
		return nil, err
	}
	if s.conn != nil && index.hasConnections() {
		index.release()
		return nil, errIndexInUse
	}
	if err := awaitLock(ctx, s.wait, index.lockReaders); err != nil {
		index.release()
		return nil, err
	}
	return index.release, nil
}

// hasConnections is true in doubt.
func (f directFile) hasConnections() bool {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: inUseByte, Len: 1}
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock) != nil || lock.Type != unix.F_UNLCK
}

// lockReaders takes both locks or none, since a checkpoint that has one may wait for the other.
func (f directFile) lockReaders() error {
	if err := f.setLock(unix.F_RDLCK, firstReaderByte, 1); err != nil {
		return err
	}
	if err := f.setLock(unix.F_RDLCK, lastReaderByte, 1); err != nil {
		return errors.Join(err, f.setLock(unix.F_UNLCK, firstReaderByte, 1))
	}
	return nil
}
