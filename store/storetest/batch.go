package storetest

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"holdfast/internal/ident"
	"holdfast/store"
)

// A batch does what its operations would do one after another, also with keys that are missing or repeated.
func testBatches(t *testing.T, factory FullFactory) {
	shelf, v := factory(t, roomy), Vault("a")
	s, other := NewSegment(t, code24, 1000, 1), NewSegment(t, code24, 1000, 2)
	mustPut(t, shelf, s, s.Key(v, 0))
	mustPut(t, shelf, s, s.Key(v, 1))
	mustPut(t, shelf, other, other.Key(v, 0))
	keys := []store.Key{s.Key(v, 0), s.Key(v, 2), other.Key(v, 0), s.Key(v, 0), {}, s.Key(v, 1)}
	wantResults := func(verb string, errs []error) {
		t.Helper()
		for i, want := range []error{nil, store.ErrNotFound, nil, store.ErrNotFound, store.ErrNotFound, nil} {
			if !errors.Is(errs[i], want) {
				t.Errorf("%s key %d: %v; want %v", verb, i, errs[i], want)
			}
		}
	}
	wantResults("discard", shelf.DiscardAll(t.Context(), keys, reason("r", 1)))
	if found := trash(t, shelf, ident.CID{}); len(found) != 3 {
		t.Errorf("trash %+v", found)
	}
	wantResults("erase", shelf.EraseAll(t.Context(), keys))
	wantEmpty(t, shelf)
}

// Batches in opposite orders do not deadlock, and no erasure takes a shard that is put meanwhile.
func testPutsBesideBatches(t *testing.T, factory FullFactory) {
	shelf, s := factory(t, roomy), NewSegment(t, code24, 1000, 1)
	keys := []store.Key{s.Key(Vault("a"), 0), s.Key(Vault("a"), 1), s.Key(Vault("a"), 2)}
	reversed := slices.Clone(keys)
	slices.Reverse(reversed)
	besidePuts := func(batch func(keys []store.Key) []error) {
		var all sync.WaitGroup
		for _, order := range [][]store.Key{keys, reversed} {
			all.Go(func() { wantOnlyNotFound(t, batch(order)) })
		}
		for _, key := range keys {
			if err := s.Put(t.Context(), shelf, key.Vault, key.Index); err != nil {
				t.Error(err)
			}
		}
		all.Wait()
	}
	for round := range 5 {
		discard := func(keys []store.Key) []error {
			return shelf.DiscardAll(t.Context(), keys, reason(fmt.Sprint(round), 1))
		}
		besidePuts(discard)
		wantOnlyNotFound(t, discard(keys))
		if found := trash(t, shelf, ident.CID{}); len(found) != len(keys) {
			t.Fatalf("trash %+v", found)
		}
		besidePuts(func(keys []store.Key) []error { return shelf.EraseAll(t.Context(), keys) })
		for _, key := range keys {
			wantShard(t, shelf, s, key)
		}
	}
}

func wantOnlyNotFound(t *testing.T, errs []error) {
	for _, err := range errs {
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			t.Error(err)
		}
	}
}
