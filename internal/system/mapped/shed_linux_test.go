package mapped

import (
	"encoding/binary"
	"hash/crc32"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/dev/race"
)

// The pages of a long database leave the process's memory during a transaction, and after it.
func TestLongDatabaseShedsItsPages(t *testing.T) {
	race.Skip(t, "the detector distorts memory figures")
	synctest.Test(t, func(t *testing.T) {
		const megabytes = 2 * longFile >> 20
		db, err := Open(filepath.Join(t.TempDir(), "x.db"), bbolt.Options{NoSync: true})
		must(t, err)
		defer db.Close()
		must(t, db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucket([]byte("b"))
			for i := uint32(0); i < megabytes && err == nil; i++ {
				err = b.Put(binary.BigEndian.AppendUint32(nil, i), make([]byte, 1<<20))
			}
			return err
		}))
		read := func(tx *bbolt.Tx) error {
			return tx.Bucket([]byte("b")).ForEach(func(_, v []byte) error { crc32.ChecksumIEEE(v); return nil })
		}
		wantShed := func(when string) {
			before := mappedMB(t)
			time.Sleep(shedEvery)
			synctest.Wait()
			if after := mappedMB(t); before-after < megabytes*3/4 {
				t.Errorf("%s: %d MB, and then %d MB", when, before, after)
			}
		}
		must(t, db.View(func(tx *bbolt.Tx) error {
			must(t, read(tx))
			wantShed("in the transaction")
			return read(tx)
		}))
		wantShed("after it")
	})
}
