package tablestore

import (
	"errors"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/bucket/table"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func emptyReplica(t *testing.T) *replica {
	r, err := openReplica(nil, filepath.Join(t.TempDir(), "table.db"))
	check(t, err)
	t.Cleanup(func() { _ = r.local.discard() })
	check(t, r.local.set(func(s *saved) { s.Complete = true }))
	return r
}

// putRow makes a row durable, and does not save it.
func (r *replica) putRow(t *testing.T, key string, size int) {
	at := r.local.durable.Load()
	c := &change{Row: table.Row{Key: []byte(key), Value: make([]byte, size)}, number: at.Number + 1}
	check(t, r.applyAll([]transaction{{number: c.number, changes: []*change{c}}}, at.At))
}

func TestATransactionSeesWhatIsSavedWhileItRuns(t *testing.T) {
	r := emptyReplica(t)
	for _, size := range []int{600 << 10, 1} { // bbolt would wait for the open view before it maps a larger file
		r.putRow(t, "room", size)
		check(t, r.local.save())
	}
	r.putRow(t, "a", 1)
	v, err := r.local.view(r.local.durable.Load())
	check(t, err)
	defer v.close()
	v.internal = true
	running := &tx{view: v, transaction: transaction{number: 4}}
	check(t, r.local.save())
	running.Delete([]byte("b"))
	if _, found, err := running.Get([]byte("a")); !found {
		t.Errorf("an acknowledged row is missing: %v", err)
	}
}

func TestARunDoesNotDeleteARowThatTheFileHasLost(t *testing.T) {
	r := emptyReplica(t)
	r.putRow(t, "base", 1)
	r.putRow(t, "a", 1)
	check(t, r.local.save())
	check(t, r.local.db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(rowsBucket)).Delete([]byte("a")) }))
	walk, err := r.local.walkRun(t.Context(), 1, 2, nil)
	check(t, err)
	defer walk.close()
	if chunk, err := walk.next(); !errors.Is(err, errDamaged) || r.local.usable() {
		t.Errorf("the run is %q: %v", chunk, err)
	}
}
