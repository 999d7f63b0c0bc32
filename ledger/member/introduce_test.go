package member

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// All vaults wait while one entry is written down, and its writer chooses the order of its segments.
func TestOrderOfSegmentsHoldsNoVaultUp(t *testing.T) {
	s := newSolo(t)
	v := s.store.vaults[s.vault.ID()]
	rising := make([]ledger.Segment, 30_000)
	for i := range rising {
		rising[i].CID = ident.SumDagCBOR(number(int64(i)))
	}
	slices.SortFunc(rising, func(a, b ledger.Segment) int { return a.CID.Compare(b.CID) })
	falling := slices.Clone(rising)
	slices.Reverse(falling)
	undone := errors.New("undone")
	takes := func(segments []ledger.Segment) time.Duration {
		began := time.Now()
		err := v.write(func(x index) error {
			if err := x.introduce(v.id, segments, 7); err != nil {
				return err
			}
			if in, _, err := x.introduction(segments[1].CID); err != nil || in.number != 8 {
				t.Errorf("the second segment has number %d, %v", in.number, err)
			}
			return undone
		})
		if !errors.Is(err, undone) {
			t.Fatal(err)
		}
		return time.Since(began)
	}
	var best, worst time.Duration
	for range 5 { // the machine may be busy
		if best, worst = takes(rising), takes(falling); worst < 4*best {
			return
		}
	}
	t.Errorf("%v in one order, and %v in another", worst, best)
}

// In one transaction, the segments of a second large entry would go between those of the first.
func TestLargeEntriesShareNoTransaction(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	v := s.store.vaults[s.vault.ID()]
	before := s.store.transactions(t)
	var wg sync.WaitGroup
	s.store.group.turn.Lock()
	for entry := range int64(2) {
		segments := make([]ledger.Segment, manySegments+1)
		for i := range segments {
			segments[i].CID = ident.SumDagCBOR(number(2*int64(i) + entry))
		}
		wg.Go(func() {
			if err := v.write(func(x index) error { return x.introduce(v.id, segments, 0) }); err != nil {
				t.Error(err)
			}
		})
	}
	s.store.group.waitFor(2)
	s.store.group.turn.Unlock()
	wg.Wait()
	if used := s.store.transactions(t) - before; used != 2 {
		t.Errorf("%d transactions", used)
	}
}
