package keptstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path"
	"path/filepath"

	"go.etcd.io/bbolt"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/mapped"
)

// This file gives callers their turn at the database. All that wait share one transaction, and so its flushes.

// change is one caller's part of a transaction. It may run twice, if the database turns out to be damaged.
type change struct {
	do   func(*txn) error
	err  error
	done bool
}

// update returns when what do has changed is durable. An error of do takes back nothing that it has done.
func (s *Store) update(do func(*txn) error) error {
	own := &change{do: do}
	s.mu.Lock()
	s.queue = append(s.queue, own)
	s.mu.Unlock()

	s.turn.Lock()
	defer s.turn.Unlock()
	if own.done {
		return own.err
	}
	s.mu.Lock()
	batch := s.queue
	s.queue = nil
	s.mu.Unlock()
	err := s.commit(batch)
	for _, c := range batch {
		c.err, c.done = cmp.Or(err, c.err), true
	}
	return own.err
}

// commit replaces a damaged database by an empty one, which is then filled from the files.
func (s *Store) commit(batch []*change) error {
	root, err := s.open()
	if err != nil {
		return err
	}
	defer root.Close()
	lock := lockfile.New(filepath.Join(s.dir, lockName))
	if err := lock.Lock(); err != nil {
		return err
	}
	defer lock.Close()
	if err = s.commitIn(root, batch); !errors.Is(err, mapped.ErrDamaged) {
		return err
	}
	if err := root.Remove(databaseName); err != nil {
		return err
	}
	return s.commitIn(root, batch)
}

// database is the open database of a locked folder.
type database struct {
	*mapped.DB
	root  *os.Root
	clock Clock
}

func (s *Store) commitIn(root *os.Root, batch []*change) error {
	opened, err := mapped.Open(filepath.Join(s.dir, databaseName), bbolt.Options{})
	if err != nil {
		return err
	}
	defer opened.Close()
	db := database{opened, root, s.clock}
	if err := db.checkHeads(); err != nil {
		return err
	}
	all := func(t *txn) error {
		if !t.complete {
			return errIncomplete
		}
		for _, c := range batch {
			c.err = c.do(t)
		}
		return nil
	}
	if err = db.transact(all); !errors.Is(err, errIncomplete) {
		return err
	}
	if err := db.rebuild(); err != nil {
		return fmt.Errorf("rebuild the database: %w", err)
	}
	return db.transact(all)
}

var (
	errIncomplete = errors.New("the database lacks rows")
	errUnchanged  = errors.New("nothing is to be written")
)

func (db database) transact(do func(*txn) error) error {
	t := &txn{root: db.root, clock: db.clock, arrivals: map[string]string{}, emptied: folders{}}
	err := db.Update(func(tx *bbolt.Tx) error {
		if err := t.begin(tx); err != nil {
			return err
		}
		if err := cmp.Or(do(t), t.damage); err != nil {
			return err
		}
		if !t.changed {
			return errUnchanged
		}
		return t.end()
	})
	if err != nil && !errors.Is(err, errUnchanged) {
		return err
	}
	return db.place(t.arrivals)
}

// place gives parts their names, durably.
func (db database) place(arrivals map[string]string) error {
	changed := folders{}
	for file, part := range arrivals {
		if err := db.root.MkdirAll(path.Dir(file), 0o700); err != nil {
			return err
		}
		if err := atomicfile.RenameIn(db.root, part, file); err != nil {
			return err
		}
		changed.addAbove(file)
	}
	return changed.flush(db.root)
}

// rebuild can be interrupted: the next commit goes on with it.
func (db database) rebuild() error {
	for batch, err := range walkAll(db.root) {
		if err == nil {
			err = db.transact(func(t *txn) error {
				for _, f := range batch {
					if _, err := t.rowOfFound(f); err != nil {
						return err
					}
				}
				return nil
			})
		}
		if err != nil {
			return err
		}
	}
	return db.transact(func(t *txn) error {
		t.complete, t.changed = true, true
		if t.usage.Versions > 0 {
			t.usage.Rebuilt = t.clock.Now()
		}
		return nil
	})
}

// checkHeads finds damage in either of the two pages with which a database begins. bbolt would go by the other one,
// and so lose the last locks without a word.
func (db database) checkHeads() error {
	const pageHeader, summed = 16, 56
	f, err := db.root.Open(databaseName)
	if err != nil {
		return err
	}
	defer f.Close()
	for page := range 2 {
		var head [summed + 8]byte
		if _, err := f.ReadAt(head[:], int64(page*db.Info().PageSize+pageHeader)); err != nil {
			return err
		}
		sum := fnv.New64a()
		sum.Write(head[:summed])
		if sum.Sum64() != binary.NativeEndian.Uint64(head[summed:]) {
			return fmt.Errorf("%w: page %d fails its checksum", mapped.ErrDamaged, page)
		}
	}
	return nil
}
