package mapped

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
)

// Law: a database whose file is cut while it is in use gives errors, to readers and to writers,
// and to all who come later; its lock is free when it is closed, so that it can be opened anew.
func TestDamagedInUse(t *testing.T) {
	options := bbolt.Options{FreelistType: bbolt.FreelistMapType, NoSync: true}
	read := func(tx *bbolt.Tx) error { return every(tx) }
	write := func(tx *bbolt.Tx) error { return tx.Bucket([]byte("b")).Put([]byte("new"), make([]byte, 100)) }
	for name, use := range map[string]func(db *DB) error{
		"read":  func(db *DB) error { return db.View(read) },
		"write": func(db *DB) error { return db.Update(write) },
		"check": Check,
	} {
		path := filepath.Join(t.TempDir(), "x.db")
		db, err := Open(path, options)
		must(t, err)
		must(t, db.Update(func(tx *bbolt.Tx) error { return fill(tx, 1, os.Getpagesize()) }))
		must(t, use(db))
		must(t, db.Failed())
		must(t, os.Truncate(path, int64(2*os.Getpagesize())))
		if err := use(db); !errors.Is(err, ErrDamaged) || !errors.Is(db.Failed(), ErrDamaged) {
			t.Errorf("%s: %v, %v", name, err, db.Failed())
		}
		if err := db.View(func(*bbolt.Tx) error { t.Error("it is used again"); return nil }); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: later: %v", name, err)
		}
		must(t, db.Close())
		if _, err := OpenWhole(path, options); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: opened anew: %v", name, err)
		}
	}
}

// A mistake of this program is not taken for damage.
func TestPanicsOfOthers(t *testing.T) {
	db, err := Open(filepath.Join(t.TempDir(), "x.db"), bbolt.Options{})
	must(t, err)
	defer db.Close()
	defer func() {
		if recover() == nil || db.Failed() != nil {
			t.Errorf("it was hidden: %v", db.Failed())
		}
	}()
	var none []int
	_ = db.View(func(*bbolt.Tx) error { none[0]++; return nil })
}
