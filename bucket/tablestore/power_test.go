package tablestore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/dev/powercut"
)

// The local copy is a cache, and is loaded without flushes. Once it is complete, a restart believes
// the number of its last transaction, so it must have all rows up to that one.
func TestPowerCutLeavesNoFalseLocalCopy(t *testing.T) {
	const loaded, all = 2, 4
	disk := powercut.New(t)
	path := filepath.Join(disk.Dir, "table.db")
	r, err := openReplica(nil, path)
	check(t, err)
	disk.FlushAll() // a copy whose name is lost is loaded again
	var savedAt []powercut.Step
	for i := range all {
		r.putRow(t, fmt.Sprint(i), 5000)
		check(t, r.local.save())
		if i+1 == loaded {
			check(t, r.local.set(func(s *saved) { s.Complete = true }))
		}
		savedAt = append(savedAt, disk.Now())
	}
	check(t, r.local.discard())

	disk.EachCut(t, func(cut powercut.Cut) {
		l, err := openLocal(path)
		check(t, err)
		defer l.discard()
		number := int(l.saved.Load().Mark.Number)
		for i := loaded; i <= all; i++ {
			if cut.Step >= savedAt[i-1] && number < i {
				t.Errorf("the copy is at transaction %d, and %d was saved", number, i)
			}
		}
		check(t, l.guard(func() error {
			return l.db.View(func(tx *bolt.Tx) error {
				for i := range all {
					if found := tx.Bucket([]byte(rowsBucket)).Get(fmt.Append(nil, i)) != nil; found != (i < number) {
						t.Errorf("the copy is at transaction %d, and has row %d: %v", number, i, found)
					}
				}
				return nil
			})
		}))
	})
}

// Which pages bbolt reuses is a matter of chance, so the test above meets a false header only now and then.
// This one holds the cause: no page may call the copy complete before the whole load is on the disk.
func TestPowerCutKeepsTheLoadBeforeItIsCalledComplete(t *testing.T) {
	const loaded = 2
	const completeInCBOR = "complete\xf5"
	disk := powercut.New(t)
	path := filepath.Join(disk.Dir, "table.db")
	r, err := openReplica(nil, path)
	check(t, err)
	disk.FlushAll()
	for i := range loaded {
		r.putRow(t, fmt.Sprint(i), 5000)
		check(t, r.local.save())
	}
	check(t, r.local.set(func(s *saved) { s.Complete = true }))
	check(t, r.local.discard())

	claims := 0
	disk.EachCut(t, func(powercut.Cut) {
		content, err := os.ReadFile(path)
		check(t, err)
		if !bytes.Contains(content, []byte(completeInCBOR)) {
			return
		}
		claims++
		l := &local{path: path}
		defer l.discard()
		check(t, l.guard(l.open))
		if number := l.saved.Load().Mark.Number; number != loaded {
			t.Errorf("a page calls the copy complete, and the copy is at transaction %d of %d", number, loaded)
		}
	})
	if claims == 0 {
		t.Error("no cut has left a page that calls the copy complete")
	}
}
