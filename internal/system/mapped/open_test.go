package mapped

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
)

// One row for each state of a file. Only what cannot be a database is damaged.
func TestOpen(t *testing.T) {
	options := bbolt.Options{FreelistType: bbolt.FreelistMapType, NoFreelistSync: true}
	good := filepath.Join(t.TempDir(), "good.db")
	db, err := Open(good, options)
	must(t, err)
	must(t, db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte("b"))
		for i := byte(0); i < 200 && err == nil; i++ {
			err = b.Put([]byte{i}, make([]byte, 1000))
		}
		return err
	}))
	must(t, db.Close())
	whole, err := os.ReadFile(good)
	must(t, err)
	for name, c := range map[string]struct {
		content []byte
		damaged bool
	}{
		"good":                {whole, false},
		"empty":               {nil, false}, // it becomes a new one: who must not have that looks before
		"cut":                 {whole[:len(whole)/2], true},
		"cut to a page":       {whole[:os.Getpagesize()], true},
		"cut to a word":       {whole[:8], true},
		"something else":      {bytes.Repeat([]byte("no database"), 4096), true},
		"zeros":               {make([]byte, len(whole)), true},
		"zeros in the middle": {append(bytes.Clone(whole[:2*os.Getpagesize()]), make([]byte, len(whole)-2*os.Getpagesize())...), true},
	} {
		path := filepath.Join(t.TempDir(), "x.db")
		must(t, os.WriteFile(path, c.content, 0o600))
		db, err := Open(path, options)
		if c.damaged != errors.Is(err, ErrDamaged) || !c.damaged && err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err == nil {
			must(t, db.Close())
		}
	}
	if _, err := Open(filepath.Join(t.TempDir(), "none", "x.db"), options); !errors.Is(err, fs.ErrNotExist) || Damaged(err) {
		t.Errorf("no folder: %v", err)
	}
}

// A fault while a database is read is the disk's where its file cannot be read either: here a
// folder stands for one.
func TestBlame(t *testing.T) {
	dir := t.TempDir()
	if err := blame(dir, "a fault"); err == nil || Damaged(err) {
		t.Errorf("a disk that does not answer: %v", err)
	}
	path := filepath.Join(dir, "x.db")
	must(t, os.WriteFile(path, []byte("no database"), 0o600))
	if err := blame(path, "a fault"); !errors.Is(err, ErrDamaged) {
		t.Errorf("a file that can be read: %v", err)
	}
}
