package mapped

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"unsafe"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// ErrDamaged says that a database's file is to blame, and not the operating system.
var ErrDamaged = errors.New("database is damaged")

// ErrUnmappable says that a file system cannot hold a database.
var ErrUnmappable = errors.New("its file system cannot map files into memory; mount mergerfs with cache.files=partial, or use a folder on one of its disks")

// Open opens a database that may be damaged, which bbolt answers with a panic or a fault
// in mapped memory. The error is ErrDamaged only if what is in the file cannot be a
// database: a limit on open files, a disk that does not answer, and missing rights say
// nothing about the file, and who puts a good one aside for an empty one loses it.
func Open(path string, options bbolt.Options) (*DB, error) { return open(path, options, false) }

// OpenWhole is Open for a database of which every page is looked at first, which takes a
// second for a million entries.
func OpenWhole(path string, options bbolt.Options) (*DB, error) { return open(path, options, true) }

func open(path string, options bbolt.Options, all bool) (db *DB, err error) {
	var file *os.File
	options.OpenFile = func(path string, flag int, perm fs.FileMode) (f *os.File, err error) {
		if flag == os.O_RDONLY {
			file, err = os.Open(path)
			return file, err
		}
		if file, err = linkguard.OpenFile(path, flag, perm); err != nil {
			return nil, err
		}
		if info, err := file.Stat(); err == nil && info.Size() == 0 {
			return file, owner.Give(file, path)
		}
		return file, nil
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			db, err = nil, errors.Join(blame(path, r), release(file))
		}
	}()
	if err := look(path, options, all || options.NoFreelistSync); err != nil {
		return nil, judge(path, err)
	}
	opened, err := bbolt.Open(path, 0o600, &options)
	if err != nil {
		return nil, judge(path, err)
	}
	return &DB{DB: opened, file: file}, nil
}

// look opens a database for reading and compares it with its file. One whose free pages are
// not written down is gone through by bbolt when it is opened for writing, in a goroutine
// that nothing can save from what is missing: so this looks at every page before.
func look(path string, options bbolt.Options, all bool) (err error) {
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it is made
		}
		return err
	}
	if err := readStart(path); err != nil {
		return err // bbolt would panic, and its mapping stay
	}
	options.ReadOnly, options.InitialMmapSize = true, 0
	db, err := bbolt.Open(path, 0o600, &options)
	if err != nil {
		return err
	}
	// Also after a panic: the lock stays for as long as the file is mapped.
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := whole(db, path); err != nil || !all {
		return err
	}
	return db.View(every)
}

// Check looks at every page and every key of a database that is open, which Open does only
// where bbolt does it too. The error is ErrDamaged if one is not sound.
func Check(db *DB) error { return db.View(every) }

func every(tx *bbolt.Tx) error {
	return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return walk(b) })
}

// walk looks at every page of a bucket, and at every key.
func walk(b *bbolt.Bucket) error {
	var before []byte
	return b.ForEach(func(k, v []byte) error {
		if bytes.Compare(before, k) >= 0 {
			return fmt.Errorf("%w: its keys are not in order", ErrDamaged)
		}
		if before = k; v != nil {
			return nil
		}
		return walk(b.Bucket(k))
	})
}

// Sure opens what stands on a database, and anew where that is found damaged: a sector that fails
// once, and then reads well, is no damage, and nobody may put a file aside for it.
func Sure[T any](damaged func(error) bool, open func() (T, error)) (opened T, err error) {
	for range 3 {
		if opened, err = open(); !damaged(err) {
			break
		}
	}
	return opened, err
}

// refusal is an error of the system of which bbolt keeps the text alone.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// Refused reports whether an error is that the system has not taken what was to be written. What is in
// the file is as good as before: it is of use when it is opened anew, where one that cannot be read is not.
func Refused(err error) bool {
	var refused refusal
	return errors.As(err, &refused)
}

// Damaged reports whether what was read from a database is to blame for an error, of Open
// or of whoever decodes it, and not the operating system.
func Damaged(err error) bool {
	if err == nil || errors.Is(err, ErrDamaged) {
		return err != nil
	}
	for _, other := range []error{bolterrors.ErrTimeout, bolterrors.ErrMaxSizeReached, fs.ErrNotExist, fs.ErrPermission, fs.ErrClosed} {
		if errors.Is(err, other) {
			return false
		}
	}
	var system syscall.Errno
	return !errors.As(err, &system) && !Refused(err)
}

// judge finds out why a database was not opened: bbolt calls a file invalid that it could
// not read.
func judge(path string, err error) error {
	if errors.Is(err, syscall.ENODEV) && errors.Is(Try(filepath.Dir(path)), ErrUnmappable) {
		return fmt.Errorf("%s: %w (%w)", filepath.Dir(path), ErrUnmappable, err)
	}
	if !Damaged(err) {
		return err
	}
	if failed := readStart(path); failed != nil {
		return errors.Join(err, failed)
	}
	for _, text := range []string{"madvise: ", "truncate: "} {
		if strings.HasPrefix(err.Error(), text) {
			return refusal{err}
		}
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// readStart reads the two pages by which a database is known.
func readStart(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && info.Size() > 0 {
		_, err = f.ReadAt(make([]byte, min(info.Size(), 2*int64(os.Getpagesize()))), 0)
	}
	return err
}

// blame finds out why bbolt has panicked. A page that the disk does not give is a fault in
// mapped memory, just as one that is missing: so the file is read once more, from one end to
// the other.
func blame(path string, panicked any) error {
	f, err := os.Open(path)
	if err == nil {
		_, err = io.Copy(io.Discard, f)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("read database: %w", err)
	}
	return fmt.Errorf("%w: %v", ErrDamaged, panicked)
}

// whole holds that a file is as long as the database in it.
func whole(db *bbolt.DB, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return db.View(func(tx *bbolt.Tx) error {
		if tx.Size() > info.Size() {
			return fmt.Errorf("%w: %d bytes of %d", ErrDamaged, info.Size(), tx.Size())
		}
		if err := freePages(db.Info(), tx); err != nil {
			return err
		}
		return tx.ForEach(func([]byte, *bbolt.Bucket) error { return nil })
	})
}

// freePages looks at the list of free pages, where there is one. bbolt reads it when it opens a
// database for writing, and where it cannot it panics, and its mapping stays.
func freePages(info *bbolt.Info, tx *bbolt.Tx) error {
	data, page := unsafe.Slice((*byte)(address(info.Data)), tx.Size()), uint64(info.PageSize)
	at := binary.NativeEndian.Uint64(data[uint64(tx.ID())%2*page+48:])
	if at == math.MaxUint64 {
		return nil
	}
	list := data[at*page:]
	if binary.NativeEndian.Uint16(list[8:]) != 0x10 {
		return fmt.Errorf("%w: page %d is no list of free pages", ErrDamaged, at)
	}
	_ = crc32.ChecksumIEEE(list[:(1+uint64(binary.NativeEndian.Uint32(list[12:])))*page])
	return nil
}

// release gives a file and its lock free, which a mapping that cannot be removed would keep.
func release(f *os.File) error {
	if f == nil {
		return nil
	}
	return ignoreClosed(errors.Join(unlock(f), f.Close()))
}

func ignoreClosed(err error) error {
	if errors.Is(err, fs.ErrClosed) {
		return nil
	}
	return err
}
