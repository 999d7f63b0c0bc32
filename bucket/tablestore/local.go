package tablestore

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/bucket/table"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
)

const (
	localVersion = 2

	// The weight of unsaved changes from which they are saved soon, and from which writes wait for that.
	saveSoon = 2 << 20
	saveNow  = 16 << 20
)

var (
	errDamaged = fmt.Errorf("%w: the local copy of the table is damaged, and will be rebuilt", table.ErrUnavailable)
	errLoading = fmt.Errorf("%w: the table is being loaded", table.ErrUnavailable)
)

// local is this machine's copy of the table: a file, and above it the durable changes that are not saved yet. It is a
// cache, and has nothing that the nodes lack.
type local struct {
	path    string
	scratch bool // it serves one reading, and must leave room on its disk
	durable atomic.Pointer[layer]
	saved   atomic.Pointer[saved]
	damaged atomic.Bool
	resets  atomic.Uint64
	outline outline
	saving  sync.Mutex // held while the file is changed

	// mu is read-locked while a view takes its state of the file and its layer. A layer drops changes only after
	// they were saved under this lock, so the two leave no gap.
	mu sync.RWMutex
	db *bolt.DB
}

// saved is the state of the file.
type saved struct {
	V        uint64   `cbor:"v"`
	Mark     mark     `cbor:"mark"`
	Complete bool     `cbor:"complete"`        // or else it is being loaded
	Base     uint64   `cbor:"base"`            // the index of changes lacks those up to this number
	Writer   [16]byte `cbor:"writer"`          // the process that last wrote the vault from this copy
	Epoch    uint64   `cbor:"epoch,omitempty"` // that it has last written, or followed as a standby
	Rows     int64    `cbor:"rows"`            // the weight of all saved rows
	weight   int64

	Partial *partialRun `cbor:"partial,omitempty"`
}

// openLocal opens the file. One that cannot be used is begun anew.
func openLocal(path string) (*local, error) {
	l := &local{path: path}
	if l.guard(l.open) == nil && l.saved.Load().Complete {
		return l, nil
	}
	return l, l.reset()
}

func (l *local) open() (err error) {
	options := bolt.Options{Timeout: time.Second, FreelistType: bolt.FreelistMapType, OpenFile: linkguard.OpenFile}
	if l.db, err = bolt.Open(l.path, 0o600, &options); err != nil {
		return err
	}
	s := saved{V: localVersion}
	err = l.db.Update(func(tx *bolt.Tx) error {
		for _, name := range []string{rowsBucket, changedBucket, liveBucket, outlineBucket, stateBucket} {
			if _, err := tx.CreateBucketIfNotExists([]byte(name)); err != nil {
				return err
			}
		}
		if p := tx.Bucket([]byte(stateBucket)).Get([]byte(stateBucket)); p != nil {
			if p, err = checked([]byte(stateBucket), p); err != nil {
				return err
			}
			return wire.DecodeVersion(p, localVersion, &s)
		}
		return nil
	})
	l.saved.Store(&s)
	l.durable.Store(&layer{mark: s.Mark, tree: newTree(), floor: s.Mark.Number})
	return err
}

// reset empties the copy. It shows nothing until it is complete again.
func (l *local) reset() error {
	l.resets.Add(1)
	l.saving.Lock()
	defer l.saving.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saved.Store(&saved{})
	_ = l.discard() // its content is not wanted
	if err := linkguard.Remove(l.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l.damaged.Store(false)
	return l.open()
}

// discard closes the file without saving.
func (l *local) discard() error {
	if l.db == nil {
		return nil
	}
	return l.db.Close()
}

func (l *local) close() error {
	var err error
	if l.usable() {
		err = l.save()
	}
	if err = errors.Join(err, l.discard()); l.damaged.Load() || l.scratch {
		return linkguard.Remove(l.path)
	}
	return err
}

func (l *local) usable() bool { return l.saved.Load().Complete && !l.damaged.Load() }

// guard runs f, which reads the file. bbolt has no checksums, and panics or faults on a damaged page.
func (l *local) guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w (%v)", errDamaged, p)
		}
		if err != nil && errors.Is(err, errDamaged) {
			l.damaged.Store(true)
		}
	}()
	return f()
}

// view shows a layer that has all durable changes, or the durable state itself for nil. It must be closed.
func (l *local) view(of *layer) (*view, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if !l.saved.Load().Complete {
		return nil, errLoading
	}
	tx, err := l.db.Begin(false)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", table.ErrUnavailable, err)
	}
	if of == nil {
		of = l.durable.Load()
	}
	v := &view{local: l, tx: tx, layer: of, saved: l.saved.Load().Mark.Number}
	if err := l.guard(func() error { v.rows = tx.Bucket([]byte(rowsBucket)); _ = v.rows.Root(); return nil }); err != nil {
		v.close()
		return nil, err
	}
	return v, nil
}

func (l *local) unsaved() int64 { return l.durable.Load().weight - l.saved.Load().weight }

// update changes the file and its state together. Nothing else changes them meanwhile.
func (l *local) update(f func(*bolt.Tx, *saved) error) error {
	l.saving.Lock()
	defer l.saving.Unlock()
	if l.db == nil {
		return errLoading
	}
	s := *l.saved.Load()
	err := l.guard(func() error {
		return l.db.Update(func(tx *bolt.Tx) error {
			if err := f(tx, &s); err != nil {
				return err
			}
			if err := l.mayHold(s.Rows); err != nil {
				return err
			}
			if err := l.chooseFlushing(s); err != nil {
				return err
			}
			p, err := wire.Encode(s)
			if err != nil {
				return err
			}
			return tx.Bucket([]byte(stateBucket)).Put([]byte(stateBucket), withChecksum([]byte(stateBucket), append(make([]byte, checksumSize), p...)))
		})
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", l.path, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saved.Store(&s)
	return nil
}

// chooseFlushing decides whether the transaction that leads to the next state is flushed. The load is flushed before
// the copy is called complete: bbolt reuses pages, so an old header on the disk could point to the new state.
func (l *local) chooseFlushing(next saved) error {
	disposable := !next.Complete || l.scratch // such a file is not used after a crash
	if l.db.NoSync && !disposable {
		if err := l.db.Sync(); err != nil {
			return err
		}
	}
	l.db.NoSync, l.db.NoGrowSync = disposable, disposable
	return nil
}

// save writes the durable changes into the file.
func (l *local) save() error {
	if l.durable.Load().mark == l.saved.Load().Mark {
		return nil
	}
	return l.update(func(tx *bolt.Tx, s *saved) error {
		d := l.durable.Load()
		changes := d.after(s.Mark.Number)
		s.Mark, s.weight = d.mark, d.weight
		if err := l.outline.writeTo(tx); err != nil {
			return err
		}
		return writeChanges(tx, s, changes)
	})
}

func (l *local) set(f func(*saved)) error {
	return l.update(func(_ *bolt.Tx, s *saved) error { f(s); return nil })
}
