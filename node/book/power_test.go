//go:build slow

package book

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
	"holdfast/store"
)

func TestPromisesAndDeletionsSurviveAPowerCut(t *testing.T) {
	disk, clock := powercut.New(t), newManual()
	b := testBook(t, filepath.Join(disk.Dir, "book.db"), clock.now)
	afterCut := func() *Book {
		return testBook(t, filepath.Join(disk.Image(t, powercut.Cut{Step: disk.Now()}), "book.db"), clock.now)
	}
	key, release, until := shardKey("v", 1, 0), ident.SumDagCBOR([]byte("release")), clock.now().Add(4*testHold)
	must(t, b.Arrived(key, deviceA, nonce, 10, nil))
	must(t, b.Promise([]store.Key{key}, until, func() error { return nil }))
	if r, _, err := afterCut().Get(key); r.Until != until.UnixMilli() {
		t.Errorf("the promise is lost: %+v, %v", r, err)
	}
	must(t, b.UndoRelease(key.Vault, release))
	if r, _, err := afterCut().Release(key.Vault, release); !r.Undone {
		t.Errorf("the undo is lost: %+v, %v", r, err)
	}
	must(t, b.AddTombstones([]store.Discarded{{Key: key, Reason: store.Reason{Release: release}, Bytes: 10}}))
	after := afterCut()
	if _, known, err := after.Tombstone(key); !known || after.Erased(clock.now()) != 10 {
		t.Errorf("the tombstone or its count is lost: %v", err)
	}
}
