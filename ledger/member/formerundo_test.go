package member_test

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// A store of a former version knows a word that was given, and counts the release as one for
// good from its time on. When it is opened, the word holds what it may bring back.
func TestUndoOfAFormerVersion(t *testing.T) {
	c := newShared(t)
	until := c.standing(0, c.release).Until
	must(c.stores[0].Undo(c.id(), c.undo()))
	c.askSecond()
	mustNot(t, c.stores[0].Close())
	db := must(bolt.Open(filepath.Join(c.dirs[0], database), 0o600, nil))
	mustNot(t, db.Update(func(tx *bolt.Tx) error {
		vault := tx.Bucket(c.id().Bytes())
		forgotten := vault.Bucket([]byte("forgotten"))
		key := append(c.one.Entry.CID().Bytes(), c.first.Bytes()...)
		if forgotten.Get(key) == nil {
			t.Error("the release has forgotten nothing")
		}
		if err := forgotten.Put(key, binary.BigEndian.AppendUint64(nil, uint64(until))); err != nil {
			return err
		}
		return vault.DeleteBucket([]byte("undoing"))
	}))
	mustNot(t, db.Close())
	c.stores[0] = open(t, c.config(0))
	if slices.Contains(c.free(0, c.second), c.common()) {
		t.Error("what the word may bring back is free")
	}
	if open := must(c.stores[0].Undoing(c.id())); len(open) != 1 || !open[0].Undo.IsZero() {
		t.Errorf("open undos: %v", open)
	}
	_, err := c.stores[0].Consent(c.id(), ident.PublicKey{}, c.vault.Release(c.second, c.common()))
	wantSegments(t, err, ledger.ErrNotFree, c.common())
}
