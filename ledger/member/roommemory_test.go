package member_test

import (
	"fmt"
	"math"
	"runtime"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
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
	effort.Slow(t)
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
		err := s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3))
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

// A device that has been in use for a while is not to blame for what others have taken: it gets its share.
func TestUsedUpCapacityLeavesOldDevicesTheirShare(t *testing.T) {
	race.Skip(t, "many rounds by one goroutine")
	t.Parallel()
	const capacity = 16 << 20
	for name, fill := range map[string]func(*testing.T, *court, *member.Store){
		"invented vault": fillByInventedVault,
		"stolen device":  fillByPaddedProposals,
	} {
		for bound, limit := range map[string]func(*member.Config){
			"memory":   func(cfg *member.Config) { cfg.Memory = capacity / 2 },
			"capacity": func(cfg *member.Config) { cfg.Capacity = func() int64 { return capacity } },
		} {
			t.Run(name+", "+bound, func(t *testing.T) {
				t.Parallel()
				c := newCourt(t)
				s := c.limit(limit)
				for i := range 4 {
					c.run(c.lane, large(c.lane, fmt.Sprint(i)))
				}
				fill(t, c, s)
				c.add("next", 1)
			})
		}
	}
}

func fillByInventedVault(t *testing.T, c *court, s *member.Store) {
	v := c.invent("invented")
	must(s.Accept(v.Signed))
	lane := v.Lane(ledgertest.Key("stranger"))
	untilFull(t, func(i int) error {
		step := large(lane, fmt.Sprint(i))
		defer lane.Advance(step)
		return s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3))
	})
}

// A proposal counts toward the ledger, and not toward the device's entries.
func fillByPaddedProposals(t *testing.T, c *court, s *member.Store) {
	stolen := c.device("stolen")
	untilFull(t, func(i int) error {
		step := stolen.Snapshot(fmt.Sprint("stolen ", i), 1)
		step.Proposal = stolen.Key.Sign(ledger.LabelProposal, c.id(), padded(step.Proposal.Object, 120<<10))
		_, err := c.propose(0, step)
		if err == nil {
			_, err = s.Certify(c.id(), c.run(stolen, step, 1, 2, 3))
		}
		return err
	})
}

// Entries that count toward their lane leave the other devices more than a share.
func TestOneDeviceUsesUpNoCapacity(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	c := newCourt(t)
	s := c.limit(func(cfg *member.Config) { cfg.Memory = 8 << 20 })
	stolen := c.device("stolen")
	for {
		step := large(stolen, fmt.Sprint(stolen.Height))
		if _, err := c.propose(0, step); err != nil {
			wantErr(t, err, ledger.ErrTooLarge)
			break
		}
		c.run(stolen, step, 0, 1, 2)
	}
	if used, most := s.Fullest(); most-used < most/16 {
		t.Errorf("the ledger takes %d of %d bytes", used, most)
	}
}

// A ledger may be older than the limit by memory, or its node may have had more.
func TestLedgerBeyondMemoryRevokesAndRebuilds(t *testing.T) {
	t.Parallel()
	const memory = 1 << 20
	c := newCourt(t)
	for i := 0; filesIn(c.dirs[0]) < 3*memory; i++ {
		c.run(c.lane, large(c.lane, fmt.Sprint(i)))
	}
	s := c.limit(func(cfg *member.Config) { cfg.Memory = memory })
	if used, most := s.Fullest(); used <= most {
		t.Fatalf("the ledger takes only %d of %d bytes", used, most)
	}
	c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()), 0, 1, 2)
	mustNot(t, s.Close())
	cfg := c.config(0)
	cfg.Memory = memory
	if found := must(member.Rebuild(cfg)); len(found.Skipped) > 0 || int64(found.Entries) != c.lane.Height+c.owner.Height {
		t.Errorf("rebuilt: %+v", found)
	}
	if !open(t, cfg).Revoked(c.id(), c.lane.Key.Public()) {
		t.Error("the revocation is lost")
	}
}
