package member

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/mapped"
	"holdfast/internal/wire"
)

// Store is a member's memory. It is safe for concurrent use. Only one process has
// it open.
type Store struct {
	cfg   Config
	db    *mapped.DB
	file  os.FileInfo // of the database when it was opened
	since time.Time   // when that was
	lost  lostDatabase

	behind sync.WaitGroup // files that are being written
	group  group
	certs  certificates
	grants grants
	keys   *keyring
	room   room

	packing   sync.Mutex // held while a new pack is written and takes the place of its files
	repacking sync.Mutex // held while a pack is written anew

	accepting sync.Mutex   // held while a vault is accepted or forgotten
	mu        sync.RWMutex // guards vaults, which change only under accepting; every request needs it
	vaults    map[ident.CID]*vault
}

const (
	databaseName    = "member.db"
	databaseVersion = 1
	openTimeout     = 2 * time.Second
)

// The database's own bucket, beside those of the vaults.
const (
	storeBucket  = "store"
	storeVersion = "version"
	storeClean   = "clean" // present after Close
)

// Open opens a member's folder, which is made if it is not there. Files without a
// database that remembers the votes are ErrNoIndex: see memory.go.
func Open(cfg Config) (*Store, error) {
	// Where a damaged page was met on the way, all of them are looked at when it is opened anew:
	// the database was not closed in order.
	return mapped.Sure(mapped.Damaged, func() (*Store, error) { return open(cfg) })
}

func open(cfg Config) (*Store, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	if err := prepare(cfg.Dir); err != nil {
		return nil, fmt.Errorf("open member: %w", err)
	}
	s, err := openDatabase(cfg, filepath.Join(cfg.Dir, databaseName))
	if err != nil {
		return nil, fmt.Errorf("open member: %w", lostWith(err))
	}
	clean, err := s.remember()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open member: %w", err), s.db.Close())
	}
	if err := s.start(clean); err != nil {
		return nil, errors.Join(fmt.Errorf("open member: %w", err), s.db.Close())
	}
	return s, nil
}

// prepare makes the folder, or checks that a database is in it if files are.
func prepare(dir string) error {
	if err := makeDir(dir); err != nil {
		return err
	}
	info, err := os.Stat(filepath.Join(dir, databaseName))
	if err == nil && info.Size() > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	what := "there is no database"
	if err == nil {
		what = "the database is empty"
	}
	return noVaults(dir, what)
}

func openDatabase(cfg Config, path string) (*Store, error) {
	db, err := mapped.OpenAhead(path, bolt.Options{Timeout: openTimeout, FreelistType: bolt.FreelistMapType})
	if err != nil {
		return nil, fmt.Errorf("open database: %w", err)
	}
	s := &Store{cfg: cfg, db: db, since: cfg.Now(), vaults: make(map[ident.CID]*vault)}
	s.file, err = os.Stat(path)
	if err == nil {
		s.keys, err = openKeys(cfg.Dir, cfg.Log)
	}
	if err == nil {
		// A database that is new has to be found again after a crash.
		err = atomicfile.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// start loads the vaults and repairs what an unclean stop has left.
func (s *Store) start(clean bool) error {
	err := s.db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(storeBucket))
		if err != nil {
			return err
		}
		if p := b.Get([]byte(storeVersion)); p != nil && (len(p) != 1 || p[0] != databaseVersion) {
			return fmt.Errorf("database of version %x is not known", p)
		}
		return errors.Join(b.Put([]byte(storeVersion), []byte{databaseVersion}), complete(tx))
	})
	if err != nil {
		return s.unreadable(err)
	}
	if err := s.load(); err != nil {
		return err
	}
	return s.unreadable(s.resume(clean))
}

// unreadable makes ErrUnreadable of an error from a record that cannot be decoded.
func (s *Store) unreadable(err error) error {
	if errors.Is(err, wire.ErrMalformed) {
		return fmt.Errorf("%s: %w: %w", filepath.Join(s.cfg.Dir, databaseName), ErrUnreadable, err)
	}
	return err
}

// resume completes in the loaded vaults what their records lack, or an unclean stop has left undone.
func (s *Store) resume(clean bool) error {
	s.markKeys()
	err := errors.Join(s.allowLanes(), s.letGoOld())
	if err == nil {
		err = s.fill()
	}
	for _, v := range s.vaults {
		if err == nil && !clean {
			err = v.repair()
		}
	}
	if err != nil {
		return err
	}
	for _, v := range s.vaults {
		v.mu.Lock()
		v.settleLater() // files that have found no room
		v.mu.Unlock()
	}
	return nil
}

// complete adds to each vault what its database lacks.
func complete(tx *bolt.Tx) error {
	var vaults [][]byte
	err := tx.ForEach(func(name []byte, _ *bolt.Bucket) error {
		if len(name) == ident.CIDSize {
			vaults = append(vaults, bytes.Clone(name))
		}
		return nil
	})
	for _, name := range vaults {
		if err == nil {
			err = completeVault(tx.Bucket(name))
		}
	}
	return err
}

// completeVault makes the buckets that a vault lacks, and fills them from its other records.
func completeVault(b *bolt.Bucket) error {
	x, lacksPending := index{b: b}, b.Bucket([]byte(pendingBucket)) == nil
	for _, bucket := range bucketNames() {
		if _, err := b.CreateBucketIfNotExists([]byte(bucket)); err != nil {
			return err
		}
	}
	if err := completeUndoing(b); err != nil {
		return err
	}
	if lacksPending {
		if err := x.fillPending(); err != nil {
			return err
		}
	}
	return x.passClosed()
}

func (s *Store) load() error {
	return s.db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			if len(name) != ident.CIDSize {
				return nil
			}
			id, err := ident.CIDFromBytes(name)
			if err != nil {
				return fmt.Errorf("read database: %w", err)
			}
			v, err := s.loadVault(id, index{b: b})
			if err != nil && s.soundBeside(id) {
				err = fmt.Errorf("%w: %w", ErrNoIndex, err)
			}
			if err != nil {
				return fmt.Errorf("read vault %s: %w", id, err)
			}
			s.vaults[id] = v
			v.dirs.account.open(index{b: b})
			return nil
		})
	})
}

// Close flushes what is not, and ends the use of the folder. Nothing else may be
// running or called any more.
func (s *Store) Close() error {
	for _, v := range s.vaults {
		v.close()
	}
	s.behind.Wait()
	failed := s.Settle()
	if failed == nil {
		failed = s.db.Update(func(tx *bolt.Tx) error {
			return tx.Bucket([]byte(storeBucket)).Put([]byte(storeClean), []byte{1})
		})
	}
	if failed == nil && s.present() == nil {
		failed = s.count()
	}
	return errors.Join(failed, s.db.Close())
}

// Broken returns why the database is not used any more, nil while it is: see mapped.DB. Opened
// anew, the store finds out whether the votes are lost.
func (s *Store) Broken() error { return s.db.Failed() }

// present checks that the database is still the file in the folder. What is written
// to one that was removed is lost, and nothing may be promised then.
func (s *Store) present() error {
	now, err := os.Stat(filepath.Join(s.cfg.Dir, databaseName))
	if err != nil || !os.SameFile(now, s.file) {
		return ErrGone
	}
	return nil
}

// vault returns a vault that was accepted.
func (s *Store) vault(id ident.CID) (*vault, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	v, ok := s.vaults[id]
	if !ok {
		return nil, fmt.Errorf("vault %s: %w", id, ErrUnknownVault)
	}
	return v, nil
}

// voting returns a vault for which this member may sign.
func (s *Store) voting(id ident.CID) (*vault, error) {
	v, err := s.vault(id)
	if err != nil {
		return nil, err
	}
	return v, v.maySign()
}

// All returns the vaults that were accepted, sorted.
func (s *Store) All() []ident.CID {
	s.mu.RLock()
	defer s.mu.RUnlock()
	ids := make([]ident.CID, 0, len(s.vaults))
	for id := range s.vaults {
		ids = append(ids, id)
	}
	slices.SortFunc(ids, ident.CID.Compare)
	return ids
}
