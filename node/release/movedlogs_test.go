//go:build slow

package release

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/store"
	"holdfast/store/logs"
)

// coveredLog stores a log, and returns the shard that covers it.
func (a *away) coveredLog(number uint64, row string) store.Key {
	gateway := a.Gateway("device", ledger.Full)
	name := logs.Name{Lane: gateway.Lane, Epoch: 1, Number: number}
	must(a.T, gateway.Append(a.T.Context(), name, 0, []byte(row)))
	closing, g := nodetest.Closing(a.T, []byte(row), "end")
	must(a.T, gateway.Close(a.T.Context(), name, closing))
	a.CoverLogs(g.CID)
	return g.Key(a.Vault.ID(), 0)
}

func TestOfferedShardsAreErasedAfterTheTrashTime(t *testing.T) {
	t.Parallel()
	a := newAway(t)
	offered, kept := a.coveredLog(1, "offered"), a.coveredLog(2, "kept")
	must(t, a.Stores().Book.MarkOffered([]store.Key{a.key, offered}))
	a.edit(4, func(s *scribe) { s.since = a.Clock.Now() })
	for _, step := range []struct {
		wait   time.Duration
		served bool
		binned int
	}{
		{a.After - time.Hour, true, 0},
		{2 * time.Hour, false, 2},
		{a.trash() - time.Hour, false, 2},
		{25 * time.Hour, false, 0},
	} {
		a.Clock.Advance(step.wait)
		must(t, a.runOnce(t.Context()))
		if a.Has(offered) != step.served || a.Has(a.key) != step.served || a.binned() != step.binned {
			t.Fatalf("want %+v; served: %v and %v, %d in the trash", step, a.Has(offered), a.Has(a.key), a.binned())
		}
	}
	must(t, a.Stores().Book.Flush())
	u, err := a.Stores().Shelf.Usage(t.Context())
	if must(t, err); u.Shards != 1 || u.Trashed != 0 || !a.Has(kept) || a.Stores().Book.WasOffered(offered) {
		t.Errorf("the node uses %+v; it serves the shard that it has not offered: %v", u, a.Has(kept))
	}
}

func TestABucketShardLeavesOnlyByTheNodesChoice(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	// The shard arrives at 0, members date its move to day 2, and it is day 4.
	drain := func(since, until time.Duration) func(*away, store.Key) {
		return func(a *away, _ store.Key) {
			arrived := a.Clock.Now().Add(-4 * day)
			a.PastDrains = func() []PastDrain { return []PastDrain{{arrived.Add(since), arrived.Add(until)}} }
		}
	}
	offer := func(a *away, k store.Key) { must(a.T, a.Stores().Book.MarkOffered([]store.Key{k})) }
	for name, c := range map[string]struct {
		prepare func(*away, store.Key)
		gone    bool
	}{
		"members alone say so":          {func(*away, store.Key) {}, false},
		"it was offered":                {offer, true},
		"another shard was offered":     {func(a *away, _ store.Key) { offer(a, a.key) }, false},
		"it moved in a cancelled drain": {drain(day, 3*day), true},
		"it moved after that drain":     {drain(day/2, day), false},
		"it moved before that drain":    {drain(3*day, 4*day), false},
		"it was offered, and only one member has found the move": {func(a *away, k store.Key) {
			offer(a, k)
			a.edit(3, func(s *scribe) { s.heard = true })
		}, false},
		"it arrived after the drain to which members date it": {func(a *away, k store.Key) {
			drain(-2*day, -time.Minute)(a, k)
			a.edit(4, func(s *scribe) { s.since = a.Clock.Now().Add(-4 * day) })
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAway(t)
			k := a.coveredLog(1, "row")
			a.Clock.Advance(4 * day)
			a.edit(4, func(s *scribe) { s.since = a.Clock.Now().Add(-2 * day) })
			c.prepare(a, k)
			must(t, a.follow(t.Context(), a.Vault.ID(), []store.Key{k}))
			if a.Has(k) == c.gone {
				t.Errorf("the shard is there: %v", !c.gone)
			}
			if !c.gone {
				if a.Erase(k); a.Stores().Book.Flush() != nil || a.Stores().Book.WasOffered(k) {
					t.Error("a mark outlives its shard")
				}
			}
		})
	}
}

func TestAnOfferedBucketShardLeavesAfterAnOperatorWasRemoved(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 5)
	a := newAwayOn(t, nodetest.NewBenchOf(t, t.TempDir(), v, 0))
	offered, kept := a.coveredLog(1, "offered"), a.coveredLog(2, "kept")
	must(t, a.Stores().Book.MarkOffered([]store.Key{offered}))
	_, err := a.Stores().Member.Accept(v.Signed)
	must(t, err)
	next := v.Next(func(c *ledger.Charter) { c.Members = c.Members[:4] })
	must(t, a.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(v.OwnerLane(), next, false)))
	a.Clock.Advance(48 * time.Hour)
	for _, found := range []bool{false, true} {
		a.edit(4, func(s *scribe) { s.charge, s.heard = v.Charter.CID(), !found })
		must(t, a.follow(t.Context(), v.ID(), []store.Key{offered, kept}))
		if a.Has(offered) == found || !a.Has(kept) {
			t.Errorf("findings %v: the offered shard is there: %v, and the other: %v", found, a.Has(offered), a.Has(kept))
		}
	}
}
