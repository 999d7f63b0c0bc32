package member_test

import (
	"fmt"
	"math"
	"runtime"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// The smallest code gives the most segments for a byte of ledger. Not parallel: it weighs the heap.
func TestInventedSegmentsFillNoMemory(t *testing.T) {
	const memory = 4 << 20
	c := newCourt(t)
	listed := false
	limit := func(cfg *member.Config) {
		cfg.Memory, cfg.Allowed = memory, func(ident.CID) (int64, bool) { return math.MaxInt64, listed }
	}
	s := c.limit(limit)
	v := c.vault.Change("invented", func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 1, N: 2} })
	must(s.Accept(v.Signed))
	lane := v.Lane(ledgertest.Key("stranger"))
	add := func() error {
		step := lane.Snapshot(fmt.Sprint(lane.Height), 1000)
		err := s.Adopt(v.ID(), v.LinkOf(step, 0, 1, 2, 3))
		if err == nil {
			lane.Advance(step)
		}
		return err
	}
	untilFull(t, func(int) error { return add() })
	if used, most := s.Fullest(); used < most/10*9 {
		t.Errorf("the operator is not warned: %d of %d bytes", used, most)
	}

	before := liveHeap() // with the store that is closed next: the test keeps it
	s = c.limit(limit)
	m := must(s.Custody(v.ID()))
	taken := liveHeap() - before
	if taken < int64(m.Len()*ident.HashSize) || taken > memory/4 {
		t.Errorf("%d segments take %d bytes of memory", m.Len(), taken)
	}
	untilFull(t, func(int) error { return add() })
	if used, _ := s.Fullest(); used > 2*memory {
		t.Errorf("after a restart the ledgers take %d bytes", used)
	}
	listed = true
	mustNot(t, add())
}
