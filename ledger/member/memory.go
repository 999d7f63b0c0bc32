package member

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/mapped"
	"holdfast/ledger"
)

// This file holds the one rule of when a database counts as the memory of this member's
// votes. A database that passes for it and is not would have the member vote again under
// its old key. All but the first of these are ErrNoIndex, unless no vault is here:
//
//   - the database of this node, no older than its files;
//   - none, an empty one, or one in which nothing was ever written;
//   - one that is cut or damaged;
//   - one of another node;
//   - one from before the files: an older image that was put back beside newer ones.
//
// A damaged page is found when bbolt comes to it. The store is of no use then, and is opened
// anew: after a stop that was not clean every page is looked at.
//
// What cannot be seen here, an older image of the whole folder, a copy that another
// machine uses too or one made between the last Outdate and a crash, shows when a certificate
// comes with a vote that is not known: see forgotten.go.

// Keys of the database's own bucket.
const (
	storeNode   = "node"   // whose it is
	storeVote   = "vote"   // the node's vote key when it was opened last
	storeOpened = "opened" // how often it was opened, closed or outdated
	storeLost   = "lost"   // see lostDatabase
)

// openedName is the file beside the database that counts with it. The database counts
// first, so that after a crash it is not behind.
const (
	openedName = "opened"
	maxOpened  = 32
)

// noVaults returns ErrNoIndex if there are vaults whose votes are not remembered.
func noVaults(dir, why string) error {
	vaults, err := vaultDirs(dir)
	if err == nil && len(vaults) > 0 {
		err = fmt.Errorf("%w: %s, and there are files of %d vaults", ErrNoIndex, why, len(vaults))
	}
	return err
}

// lostWith adds to the error of a damaged database that the votes are lost with it.
func lostWith(err error) error {
	if errors.Is(err, mapped.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrNoIndex, err)
	}
	return err
}

// remember judges a database that was opened, and makes it this node's if it is new. It
// reports whether it was closed in order.
func (s *Store) remember() (clean bool, err error) {
	known, node, opened := false, []byte(nil), uint64(0)
	err = s.db.View(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(storeBucket))
		if known = b != nil; known {
			clean = b.Get([]byte(storeClean)) != nil
			node = append(node, b.Get([]byte(storeNode))...)
			opened = counted64(b.Get([]byte(storeOpened)))
			s.lost = parseLost(b.Get([]byte(storeLost)))
		}
		return nil
	})
	if err != nil {
		return clean, err
	}
	switch before := s.openedBefore(); {
	case !known:
		if before > 0 {
			s.noteLoss()
		}
		if err = noVaults(s.cfg.Dir, "nothing was ever written to the database"); err == nil {
			err = s.keys.destroyAll() // a key is made after the database, so these have outlived their votes
		}
	case len(node) > 0 && string(node) != string(s.cfg.Node.Bytes()):
		err = fmt.Errorf("%w: the database belongs to another node", ErrNoIndex)
	case opened < before:
		err = fmt.Errorf("%w: the database is older than the files beside it (opened %d times of %d)", ErrNoIndex, opened, before)
	case !clean:
		err = lostWith(errors.Join(mapped.Check(s.db), s.db.Forget()))
	}
	if err != nil {
		return clean, err
	}
	return clean, s.begin()
}

// soundBeside reports whether all charters of a vault verify that are in files. Then it is the
// database that is damaged, where they do not verify. Otherwise this program may be at fault,
// and no votes are given up for that.
func (s *Store) soundBeside(id ident.CID) bool {
	dirs := vaultDir(s.cfg.Dir, id)
	signed, err := dirs.readCharter(1)
	if err != nil {
		return false
	}
	chain, err := ledger.NewChain(signed)
	for err == nil {
		chain, _, err = dirs.readSuccession(chain)
	}
	later, failed := dirs.hasCharterAfter(int64(chain.Len()))
	return chain.Len() > 0 && chain.ID() == id && failed == nil && !later
}

// begin marks the database as this node's and as open, and counts.
func (s *Store) begin() error {
	err := s.db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(storeBucket))
		if err != nil {
			return err
		}
		if !s.lost.vote.IsZero() {
			if err := b.Put([]byte(storeLost), s.lost.encode()); err != nil {
				return err
			}
		}
		return errors.Join(b.Put([]byte(storeNode), s.cfg.Node.Bytes()), b.Put([]byte(storeVote), s.cfg.Vote.Public().Bytes()), b.Delete([]byte(storeClean)))
	})
	if err != nil {
		return err
	}
	return s.count()
}

// Outdate makes all earlier copies of the database older than the files, also if the store is never
// closed. The node has to call it regularly. In the first minute Open's count is enough.
func (s *Store) Outdate() error {
	if s.cfg.Now().Sub(s.since).Abs() < time.Minute {
		return nil
	}
	if err := s.present(); err != nil {
		return err
	}
	return s.count()
}

// count counts in the database and then in the file. A file that cannot be written, as on a
// full disk, stays behind, and nothing is wrong with the database.
func (s *Store) count() error {
	next := s.openedBefore() + 1
	err := s.db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(storeBucket))
		next = max(next, counted64(b.Get([]byte(storeOpened)))+1)
		return b.Put([]byte(storeOpened), binary.BigEndian.AppendUint64(nil, next))
	})
	if err != nil {
		return err
	}
	if err := atomicfile.WriteOwned(filepath.Join(s.cfg.Dir, openedName), []byte(strconv.FormatUint(next, 10)+"\n"), 0o600); err != nil {
		s.cfg.Log.Warn("cannot write the database's open counter", "error", err)
	}
	return nil
}

// openedBefore returns what the file says; 0 if that is not known, or if there is none, as
// beside a database that was never opened with one.
func (s *Store) openedBefore() uint64 {
	n, err := openedBefore(s.cfg.Dir)
	if err != nil {
		s.cfg.Log.Warn("cannot read the database's open counter", "error", err)
	}
	return n
}

func openedBefore(dir string) (n uint64, err error) {
	path := filepath.Join(dir, openedName)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	p, err := readFile(path, maxOpened)
	if err == nil {
		n, err = strconv.ParseUint(strings.TrimSpace(string(p)), 10, 63)
	}
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", path, err)
	}
	return n, nil
}

func counted64(p []byte) uint64 {
	if len(p) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(p)
}

// putAside keeps a database that is no memory of votes, so that it can be looked at.
func putAside(path string) error {
	err := atomicfile.Rename(path, path+".lost")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
