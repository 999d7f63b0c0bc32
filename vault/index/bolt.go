package index

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mapped"
)

// file keeps tables in a bbolt file. The library panics, and a truncated map
// faults, on pages that make no sense; here both are ErrCorrupt, and the file is
// removed: it is only a cache. For the same reason it is flushed to the disk once, when it
// is closed, and not for every change: a power failure before that may cost the file.
type file struct {
	db     *bolt.DB
	opened *os.File // the library's own
	path   string
	tagger *tagger
	dir    string                // goes with the file; empty for one that stays
	limit  func(path string) int // see sizeLimit
	looked atomic.Int64
	dirty  atomic.Bool // something is not flushed
	last   lastSettled

	mu     sync.Mutex
	broken bool
}

func openFile(path string, key [32]byte, wait time.Duration) (f *file, err error) {
	err = guard(func() error {
		var opened *os.File
		db, err := bolt.Open(path, 0o600, &bolt.Options{
			Timeout:      wait,
			FreelistType: bolt.FreelistMapType,
			NoStatistics: true,
			OpenFile: func(path string, flag int, perm os.FileMode) (_ *os.File, err error) {
				opened, err = linkguard.OpenFile(path, flag, perm)
				return opened, err
			},
		})
		if err != nil {
			return classifyOpen(err)
		}
		db.NoSync = true
		f = &file{db: db, opened: opened, path: path, tagger: newTagger(key), limit: sizeLimit}
		return f.prepare()
	})
	if err != nil {
		// After a panic the library may hold its locks for ever: then f is left alone.
		if f != nil && !errors.Is(err, ErrCorrupt) {
			f.db.Close()
		}
		return nil, err
	}
	return f, nil
}

// prepare makes the tables that are missing, and refuses a file that is shorter than
// its own account of itself.
func (f *file) prepare() error {
	info, err := os.Stat(f.path)
	if err != nil {
		return err
	}
	missing := false
	err = f.db.View(func(t *bolt.Tx) error {
		if t.Size() > info.Size() {
			return errUnusable
		}
		for _, name := range tables() {
			missing = missing || t.Bucket([]byte(name)) == nil
		}
		return nil
	})
	if err != nil || !missing { // nothing is written, and flushed, for nothing
		return err
	}
	return f.db.Update(func(t *bolt.Tx) error {
		for _, name := range tables() {
			if _, err := t.CreateBucketIfNotExists([]byte(name)); err != nil {
				return err
			}
		}
		return nil
	})
}

func (f *file) view(use func(tx)) error {
	return f.run(func() error {
		size, gets := int64(0), int64(0)
		err := f.db.View(func(t *bolt.Tx) error {
			x := &boltTx{t: t, tagger: f.tagger, file: f.opened, last: &f.last}
			use(x)
			size, gets = t.Size(), x.gets
			return nil
		})
		return errors.Join(err, f.forget(size, gets))
	})
}

func (f *file) update(use func(tx) error) error {
	return f.run(func() error {
		size, committing := int64(0), false
		f.dirty.Store(true)
		err := f.db.Update(func(t *bolt.Tx) error {
			size = t.Size()
			err := use(&boltTx{t: t, tagger: f.tagger})
			committing, f.db.MaxSize = err == nil, f.limit(f.path)
			return cmp.Or(err, f.mayGrow(size))
		})
		if err != nil && committing {
			return fmt.Errorf("%w: %w", errUnwritten, err)
		}
		return errors.Join(err, f.forget(size, forgetEvery))
	})
}

// mayGrow keeps the file from taking the last room of its disk. A tiny one always grows.
func (f *file) mayGrow(size int64) error {
	const tiny = 128 << 10
	if size < tiny {
		return nil
	}
	return diskspace.Allow(filepath.Dir(cmp.Or(f.dir, f.path)), 0)
}

// A long file is given back from memory after so many looks into it, each of which maps
// some 64 KiB.
const (
	forgetEvery = 1 << 9
	longFile    = 24 << 20
)

func (f *file) forget(size, gets int64) error {
	if size < longFile || f.looked.Add(gets) < forgetEvery {
		return nil
	}
	f.looked.Store(0)
	return mapped.Forget(f.db)
}

func (f *file) run(do func() error) error {
	f.mu.Lock()
	broken := f.broken
	f.mu.Unlock()
	if broken {
		return ErrCorrupt
	}
	err := guard(do)
	if errors.Is(err, ErrCorrupt) {
		f.condemn()
	}
	return err
}

func (f *file) condemn() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.broken {
		f.broken = true
		discard(f.path)
	}
}

// close gives the file back, and removes it if a record was damaged. A broken one is left
// to the end of the process: the library may hold its locks for ever.
func (f *file) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken {
		return nil
	}
	if f.tagger.damaged.Load() {
		discard(f.path)
	}
	var err error
	if f.dirty.Load() && f.dir == "" {
		err = f.db.Sync()
	}
	err = errors.Join(err, f.db.Close())
	if f.dir != "" {
		linkguard.RemoveAll(f.dir)
	}
	return err
}

// guard turns a panic or a fault into ErrCorrupt.
func guard(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", ErrCorrupt, p)
		}
	}()
	return classify(do())
}

// classifyOpen is classify for opening: what the system does not refuse is wrong with the
// file, and not every such error of the library has a name.
func classifyOpen(err error) error {
	var system syscall.Errno
	if known := classify(err); known != err || errors.As(err, &system) {
		return known
	}
	return fmt.Errorf("%w: %w", ErrCorrupt, err)
}

func classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, bolterrors.ErrTimeout):
		return ErrBusy
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return ErrClosed
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum), errors.Is(err, bolterrors.ErrVersionMismatch),
		errors.Is(err, bolterrors.ErrIncompatibleValue), errors.Is(err, bolterrors.ErrInvalidMapping):
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return err
}

// boltTx opens each table once: most transactions look into a few of them many
// times.
type boltTx struct {
	t      *bolt.Tx
	tagger *tagger
	opened []openedTable
	gets   int64
	file   *os.File     // nil in an update
	last   *lastSettled // likewise
	read   []byte       // see getFixed
}

type openedTable struct {
	name   string
	bucket *bolt.Bucket
}

func (t *boltTx) bucket(table string) *bolt.Bucket {
	for _, o := range t.opened {
		if o.name == table {
			return o.bucket
		}
	}
	b := t.t.Bucket([]byte(table))
	if b != nil {
		t.opened = append(t.opened, openedTable{table, b})
	}
	return b
}

func (t *boltTx) tags() *tagger { return t.tagger }

func (t *boltTx) settled() *settled {
	if t.last == nil {
		return &settled{}
	}
	return t.last.of(t.t.ID())
}

func (t *boltTx) get(table, key string) []byte {
	b := t.bucket(table)
	if b == nil {
		return nil
	}
	t.gets++
	return b.Get([]byte(key))
}

func (t *boltTx) put(table, key string, value []byte) error {
	b := t.bucket(table)
	if b == nil {
		var err error
		if b, err = t.t.CreateBucket([]byte(table)); err != nil {
			return err
		}
		t.opened = append(t.opened, openedTable{table, b})
	}
	return b.Put([]byte(key), value)
}

func (t *boltTx) drop(table string) error {
	t.opened = slices.DeleteFunc(t.opened, func(o openedTable) bool { return o.name == table })
	if t.t.Bucket([]byte(table)) == nil {
		return nil
	}
	return t.t.DeleteBucket([]byte(table))
}

func (t *boltTx) each(table, from string, f func(key string, value []byte) bool) {
	b := t.bucket(table)
	if b == nil {
		return
	}
	c := b.Cursor()
	for k, v := c.Seek([]byte(from)); k != nil; k, v = c.Next() {
		t.gets++
		if !f(string(k), v) {
			return
		}
	}
}
