package member

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/system/mapped"
)

// Whose returns of which node, and of which vote key, the folder of a member that is not open
// remembers the votes. The error is ErrNoIndex if it remembers none, or not all of them: what
// a store is opened by holds here too (memory.go).
func Whose(dir string) (node, vote ident.PublicKey, err error) {
	path := filepath.Join(dir, databaseName)
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		return node, vote, errors.Join(fmt.Errorf("%w: %s", ErrNoIndex, path), err)
	}
	db, err := mapped.Sure(mapped.Damaged, func() (*mapped.DB, error) {
		return mapped.OpenWhole(path, bolt.Options{Timeout: openTimeout, FreelistType: bolt.FreelistMapType})
	})
	if err != nil {
		return node, vote, fmt.Errorf("look into %s: %w", path, lostWith(err))
	}
	opened := uint64(0)
	err = db.View(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(storeBucket))
		if b == nil {
			return ErrNoIndex
		}
		opened = counted64(b.Get([]byte(storeOpened)))
		var bad error
		if node, bad = ident.PublicKeyFromBytes(b.Get([]byte(storeNode))); bad != nil {
			return fmt.Errorf("%w: no node is named", ErrNoIndex)
		}
		if vote, bad = ident.PublicKeyFromBytes(b.Get([]byte(storeVote))); bad != nil {
			return fmt.Errorf("%w: no vote key is named", ErrNoIndex)
		}
		return nil
	})
	before, unknown := openedBefore(dir)
	if err == nil && unknown != nil {
		err = unknown
	}
	if err == nil && opened < before {
		err = fmt.Errorf("%w: the database is older than the files beside it (opened %d times of %d)", ErrNoIndex, opened, before)
	}
	return node, vote, errors.Join(err, db.Close())
}
