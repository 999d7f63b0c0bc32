package keptstore

import (
	"cmp"
	"crypto/md5"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"time"

	"holdfast/internal/system/diskfault"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// Upload is a version that is to be stored.
type Upload struct {
	Name      string
	Size      int64
	Content   io.Reader
	LockUntil time.Time // zero for no lock
	// Offer returns the size of the space, or why this writer may add nothing. It is asked before and after the transfer.
	Offer func() (int64, error)
}

// Put adds a version under the lowest number that is free, and returns when it and its lock are durable.
//
// SPEC: An upload never replaces a file.
func (s *Store) Put(up Upload) (v remote.Version, err error) {
	isOversized := isProbe(up.Name) && up.Size > maxProbe
	if !isName(up.Name) || up.Size < 0 || isOversized {
		return v, ErrName
	}
	offer, err := up.Offer()
	if err := cmp.Or(err, s.checkLock(up.LockUntil)); err != nil {
		return v, err
	}
	release, err := s.reserve(up.Name, up.Size, offer)
	if err != nil {
		return v, err
	}
	defer release()
	if v, err = s.store(up, release); diskfault.Of(err).LacksRoom() {
		err = fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	return v, err
}

func (s *Store) store(up Upload, release func()) (v remote.Version, _ error) {
	root, err := s.open()
	if err != nil {
		return v, err
	}
	defer root.Close()
	part := path.Join(partFolder, rand.Text())
	defer root.Remove(part) // it is gone if all went well
	r, err := s.receive(root, part, up)
	if err != nil {
		return v, err
	}
	err = s.update(func(t *txn) error {
		release() // from here on, the usage counts the upload
		file, err := t.admit(up)
		if err != nil {
			return err
		}
		if _, err := t.root.Lstat(part); err != nil { // the others in this transaction must not fail with it
			return err
		}
		t.arrivals[file], v = part, r.version(file)
		if err := t.set(file, r); err != nil || !t.isSignOfBackups(file) {
			return err
		}
		t.usage.Arrived = v.Uploaded // also after a clock that was ahead
		return nil
	})
	return v, err
}

// receive writes the content durably, and dates the file with its arrival.
func (s *Store) receive(root *os.Root, part string, up Upload) (r row, _ error) {
	if err := root.Mkdir(partFolder, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return r, err
	}
	f, err := root.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return r, err
	}
	sum := md5.New()
	if _, err = io.CopyN(io.MultiWriter(f, sum), up.Content, up.Size); errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	now := s.clock.Now()
	if err == nil {
		_ = root.Chtimes(part, now, now) // a share that refuses has dated the file itself
		err = f.Sync()
	}
	return row{up.Size, nanosOf(now), nanosOf(up.LockUntil), [md5.Size]byte(sum.Sum(nil))}, cmp.Or(err, f.Close())
}

// admit returns the path for an upload that has arrived.
func (t *txn) admit(up Upload) (file string, _ error) {
	offer, err := up.Offer()
	if err == nil {
		err = t.usage.admit(up.Name, up.Size+Overhead, offer)
	}
	if err != nil {
		return "", err
	}
	for number := 1; number <= backupdir.MaxKeptVersions; number++ {
		if file = backupdir.KeptPath(up.Name, number); !t.isTaken(file) {
			return file, t.admitVault(file)
		}
	}
	return "", fmt.Errorf("%s: %w", up.Name, ErrCrowded)
}
