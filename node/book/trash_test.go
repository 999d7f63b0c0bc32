//go:build slow

package book

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/store"
)

func trashOne(b *Book, key store.Key, discard func() error) (gone bool, err error) {
	result := b.TrashReleased([]store.Key{key}, func([]store.Key) []error { return []error{discard()} })[0]
	return result.Gone, result.Err
}

// The shelf gets only the shards that may leave, and the book follows each one's own result.
func TestEachShardOfABatchHasItsResult(t *testing.T) {
	b := testBook(t, filepath.Join(t.TempDir(), "book.db"), time.Now)
	var keys []store.Key
	for i, certified := range []bool{false, true, true} {
		key := store.Key{Vault: ident.SumDagCBOR([]byte("vault")), Segment: ident.SumDagCBOR([]byte("segment")), Index: i}
		must(t, b.change(key, func(Record, bool) (Record, bool) { return Record{Device: deviceA, Size: 1, Certified: certified}, true }))
		keys = append(keys, key)
	}
	trouble := errors.New("trouble")
	shelf := func(want []store.Key, results ...error) func([]store.Key) []error {
		return func(got []store.Key) []error {
			if !slices.Equal(got, want) {
				t.Fatalf("the shelf is asked for %v, not %v", got, want)
			}
			return results
		}
	}
	if got := b.TrashReleased(keys, shelf(keys[1:], trouble, nil)); !slices.Equal(got, []Departure{{}, {Err: trouble}, {Gone: true}}) {
		t.Errorf("discarded: %v", got)
	}
	if got := b.EraseAll(keys, shelf(keys[2:], nil)); !slices.Equal(got, []Departure{{}, {}, {Gone: true}}) {
		t.Errorf("erased: %v", got)
	}
}
