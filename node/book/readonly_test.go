//go:build slow

package book

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"holdfast/internal/system/mapped"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

func TestABookThatTakesNoWritesListsItsShards(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "book.db")
	b := testBook(t, path, newManual().now)
	key := func(index int) store.Key { return shardKey("v", 1, index) }
	must(t, errors.Join(b.Found(key(1), 10), b.Found(key(2), 10), b.Found(key(4), 10), b.Flush()))
	must(t, b.db.Close())
	var err error
	b.db, err = mapped.OpenWhole(path, bbolt.Options{ReadOnly: true})
	must(t, err)
	defer b.db.Close()
	must(t, errors.Join(b.Found(key(0), 10), b.Forget(key(2)), b.Found(key(3), 10), b.Arriving(key(4)), b.Found(key(5), 10)))
	if b.Flush() == nil {
		t.Fatal("the book takes writes")
	}

	vault, segment := key(0).Vault, key(0).Segment
	if d, err := b.Inventory(vault); err != nil || d.Shards != 5 {
		t.Errorf("an inventory of %d shards: %v", d.Shards, err)
	}
	for after, want := range map[shardrpc.Ref][]byte{{}: {0, 1, 3, 4, 5}, {Segment: segment, Index: 3}: {4, 5}} {
		var got []byte
		must(t, b.Walk(vault, int(segment.Hash()[0]), after, func(row []byte, _ Record) bool {
			got = append(got, row[len(row)-1])
			return true
		}))
		if !slices.Equal(got, want) {
			t.Errorf("behind %v come %v", after, got)
		}
	}
}
