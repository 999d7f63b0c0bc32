package index

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// errSpilled says that the file takes nothing more, and that the index goes on in memory:
// the same operation succeeds when it is begun again.
var errSpilled = errors.New("keeping the index in memory from now on")

// errUnwritten says that a valid change could not be committed. If the file cannot be extended or
// flushed, bbolt keeps only the text of the system's error.
var errUnwritten = errors.New("write index file")

// spilling keeps tables in a file for as long as the disk takes them, and then in memory. A
// cache on a full disk slows a backup or a restore down, and does not stop it. What comes
// after is not in the file; it is read from the nodes again by the next command.
type spilling struct {
	file   onDisk
	moving sync.RWMutex // held for reading by who writes to the file
	memory *memory      // nil while the file is used
	why    error        // why it is not
}

// onDisk is a database that can be read as a whole.
type onDisk interface {
	database
	load() (*memory, error)
}

func (s *spilling) now() database {
	s.moving.RLock()
	defer s.moving.RUnlock()
	if s.memory != nil {
		return s.memory
	}
	return s.file
}

func (s *spilling) view(f func(tx)) error { return s.now().view(f) }

func (s *spilling) update(f func(tx) error) error {
	s.moving.RLock()
	m := s.memory
	if m != nil {
		s.moving.RUnlock()
		return m.update(f)
	}
	err := s.file.update(f)
	s.moving.RUnlock()
	var refused syscall.Errno
	if !errors.Is(err, errUnwritten) && !errors.As(err, &refused) {
		return err
	}
	if failed := s.spill(err); failed != nil {
		return errors.Join(err, failed)
	}
	return fmt.Errorf("%w: %w", errSpilled, err)
}

// spill takes the tables into memory, as the last update that succeeded has left them.
func (s *spilling) spill(why error) error {
	s.moving.Lock()
	defer s.moving.Unlock()
	if s.memory != nil {
		return nil
	}
	m, err := s.file.load()
	s.memory, s.why = m, why
	return err
}

func (s *spilling) close() error {
	s.moving.Lock()
	defer s.moving.Unlock()
	if s.memory != nil {
		s.memory.close()
	}
	return s.file.close()
}

// Spilled says why the file takes nothing more; nil while it does.
func (x *Index) Spilled() error {
	s, ok := x.db.(*spilling)
	if !ok {
		return nil
	}
	s.moving.RLock()
	defer s.moving.RUnlock()
	return s.why
}

// load reads all tables.
func (f *file) load() (*memory, error) {
	m := &memory{values: map[string][]byte{}, tagger: f.tagger}
	err := f.run(func() error {
		return f.db.View(func(t *bolt.Tx) error {
			return t.ForEach(func(table []byte, b *bolt.Bucket) error {
				return b.ForEach(func(key, value []byte) error {
					m.values[string(table)+"/"+string(key)] = slices.Clone(value)
					return nil
				})
			})
		})
	})
	if err != nil {
		return nil, err
	}
	return m, nil
}

// again runs an operation once more if the index has gone over to memory meanwhile.
func again(do func() error) error {
	err := do()
	if errors.Is(err, errSpilled) {
		err = do()
	}
	return err
}
