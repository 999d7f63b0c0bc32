package mapped

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

// Law: whoever waits to write while another finds the database damaged gets that error as well, and
// does not wait for ever: who closes the database waits for him.
func TestWritersOutliveDamage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	db, err := Open(path, bbolt.Options{FreelistType: bbolt.FreelistMapType, NoSync: true})
	must(t, err)
	for round := range uint32(3) {
		must(t, db.Update(func(tx *bbolt.Tx) error { return fill(tx, round, os.Getpagesize()) }))
	}
	second := make(chan error, 1)
	err = db.Update(func(tx *bbolt.Tx) error {
		go func() { second <- db.Update(func(*bbolt.Tx) error { return nil }) }()
		for stacks := make([]byte, 1<<16); !strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "sync.Mutex.Lock"); {
			runtime.Gosched()
		}
		must(t, os.Truncate(path, int64(2*os.Getpagesize())))
		return every(tx)
	})
	if !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
	select {
	case err := <-second:
		if !errors.Is(err, ErrDamaged) {
			t.Error("the second:", err)
		}
	case <-time.After(10 * time.Second):
		t.Fatal("the second waits for ever")
	}
	must(t, db.Close())
}
