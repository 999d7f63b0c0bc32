package mapped

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

// Whatever one page of a database is replaced by, opening it ends no process: bbolt goes
// through all pages in a goroutine of its own, where a fault cannot be caught. A damaged one
// is not kept locked, and one without damage, with free pages and long values, is opened.
func TestOnePageIsWrong(t *testing.T) {
	options := bbolt.Options{FreelistType: bbolt.FreelistMapType, NoFreelistSync: true, NoSync: true, Timeout: time.Second}
	page, path := os.Getpagesize(), filepath.Join(t.TempDir(), "x.db")
	db, err := Open(path, options)
	must(t, err)
	must(t, db.Close())
	for round := range uint32(3) {
		db, err := Open(path, options)
		must(t, err)
		must(t, db.Update(func(tx *bbolt.Tx) error { return fill(tx, round, page) }))
		must(t, db.Close())
	}
	sound, err := os.ReadFile(path)
	must(t, err)
	noise := make([]byte, page)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	damaged := 0
	for at := 2 * page; at < len(sound); at += 4 * page {
		for _, wrong := range [][]byte{
			make([]byte, page), noise, sound[2*page : 3*page], append(bytes.Clone(sound[at:at+16]), noise[16:]...), append(bytes.Clone(sound[at:at+page/2]), make([]byte, page/2)...),
		} {
			must(t, os.WriteFile(path, append(append(bytes.Clone(sound[:at]), wrong...), sound[at+page:]...), 0o600))
			db, err := Open(path, options)
			if errors.Is(err, ErrDamaged) {
				damaged++
				continue
			}
			must(t, err) // the page was free, or in the midst of a value
			must(t, db.Close())
		}
	}
	if damaged == 0 {
		t.Error("no damage was found")
	}
}

func fill(tx *bbolt.Tx, round uint32, page int) error {
	b, err := tx.CreateBucketIfNotExists([]byte("b"))
	if err != nil {
		return err
	}
	inner, err := b.CreateBucketIfNotExists([]byte("inner"))
	for i := uint32(0); i < 200 && err == nil; i++ {
		key := binary.BigEndian.AppendUint32(nil, i*7919+round)
		err = errors.Join(b.Put(key, make([]byte, 10)), inner.Put(key, make([]byte, 100)))
	}
	return errors.Join(err, b.Put([]byte("long"), make([]byte, 3*page)))
}
