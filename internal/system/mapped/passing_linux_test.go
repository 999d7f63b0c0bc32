package mapped

import (
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"

	"holdfast/internal/dev/alone"
)

// mappings is how often this process has a file mapped.
func mappings(t *testing.T, path string) int {
	t.Helper()
	text, err := os.ReadFile("/proc/self/maps")
	must(t, err)
	return strings.Count(string(text), path)
}

// Law: however often a database is tried that cannot be read, none of its mappings stays. Every page
// is damaged once; what is met only in use ends with Close.
func TestNoMappingStays(t *testing.T) {
	path, page := filepath.Join(t.TempDir(), "x.db"), os.Getpagesize()
	options := bbolt.Options{FreelistType: bbolt.FreelistMapType, NoSync: true}
	db, err := Open(path, options)
	must(t, err)
	for round := range uint32(2) {
		must(t, db.Update(func(tx *bbolt.Tx) error { return fill(tx, round, page) }))
	}
	must(t, db.Close())
	sound, err := os.ReadFile(path)
	must(t, err)
	opening, using := 0, 0
	for at := 0; at < len(sound); at += page {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		must(t, err)
		_, err = f.WriteAt(make([]byte, page), int64(at))
		must(t, err)
		db, err := Open(path, options)
		if err != nil {
			opening++
		} else {
			if Check(db) != nil {
				using++
			}
			must(t, db.Close())
		}
		if n := mappings(t, path); n != 0 {
			t.Fatalf("page %d: %d mappings stay (opened: %v)", at/page, n, err)
		}
		must(t, os.WriteFile(path, sound, 0o600))
		must(t, f.Close())
	}
	if opening == 0 || using == 0 {
		t.Errorf("damage was met %d times in opening, %d times in use", opening, using)
	}
}

// What the system refuses while a change is written is no damage, although bbolt keeps nothing of
// it but the text.
func TestRefusedWriteIsNoDamage(t *testing.T) {
	alone.Run(t, func() {
		db, err := Open(filepath.Join(t.TempDir(), "x.db"), bbolt.Options{NoSync: true})
		must(t, err)
		defer db.Close()
		signal.Ignore(syscall.SIGXFSZ)
		defer signal.Reset(syscall.SIGXFSZ)
		var was syscall.Rlimit
		must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &was))
		must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 64 << 10, Max: was.Max}))
		err = db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucket([]byte("b"))
			return errors.Join(err, b.Put([]byte("k"), make([]byte, 1<<20)))
		})
		must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &was))
		if err == nil || Damaged(err) || db.Failed() != nil {
			t.Errorf("%v", err)
		}
		if err := judge(db.Path(), errors.New("madvise: "+syscall.EAGAIN.Error())); Damaged(err) {
			t.Error(err)
		}
	})
}
