package mapped

import (
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// Law: a database that the system did not let grow says that it has failed, so that it is opened anew;
// the file is not to blame, and has all that was written.
func TestGrowthIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	db, err := Open(path, bbolt.Options{NoSync: true})
	must(t, err)
	put := func(key string, size int) error {
		return db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("b"))
			if err != nil {
				return err
			}
			return b.Put([]byte(key), make([]byte, size))
		})
	}
	must(t, put("before", 1))
	db.MmapFlags = unix.MAP_TYPE // no such type
	if err := put("large", 1<<20); err == nil || Damaged(err) {
		t.Fatalf("it grows: %v", err)
	}
	if err := db.Failed(); !Refused(err) || Damaged(err) {
		t.Errorf("failed: %v", err)
	}
	if err := blame(path+".away", "a fault"); Refused(err) || Damaged(err) {
		t.Errorf("what cannot be read: %v", err)
	}
	must(t, db.Close())
	db, err = Open(path, bbolt.Options{NoSync: true})
	must(t, err)
	defer db.Close()
	must(t, db.View(func(tx *bbolt.Tx) error {
		if b := tx.Bucket([]byte("b")); b.Get([]byte("before")) == nil || b.Get([]byte("large")) != nil {
			t.Error("it holds something else")
		}
		return nil
	}))
	must(t, put("large", 1<<20))
}
