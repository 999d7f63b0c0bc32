package tablestore_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

// withoutSpares leaves the last seat empty while its node is away, as a vault of n nodes does.
type withoutSpares struct {
	tablestore.Ledger
	away *atomic.Bool
}

func (l withoutSpares) Seats(ctx context.Context, before []tablestore.Seat) ([]tablestore.Seat, error) {
	seats, err := l.Ledger.Seats(ctx, before)
	if err == nil && l.away.Load() {
		seats[len(seats)-1] = tablestore.Seat{}
	}
	return seats, err
}

// wantMendedSoon waits for the commit that closes the open logs, and so puts their missing rows.
func wantMendedSoon(t *testing.T, g *gateway) {
	t.Helper()
	began, commits := time.Now(), g.Stats().Commits
	eventually(t, "it commits", func() bool { return g.Stats().Commits > commits })
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("the rows were missing for %v", took)
	}
}

func TestAnEmptySeatIsFilledSoonAfterAReturn(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		var away atomic.Bool
		away.Store(true)
		g, o := start(t, v, 1, func(c *tablestore.Config) { c.Ledger = withoutSpares{c.Ledger, &away} }), objects{}
		o.put(g, "a", 100)
		away.Store(false)
		wantMendedSoon(t, g)
		o.areInVault(t, v)
	})
}

func TestGapsAreMendedSoonUnlessANodeFlaps(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		makeGap := func(node int, before, after string) {
			o.put(g, before, 100)
			<-time.After(time.Second)
			v.Nodes[node].Wipe()
			o.put(g, after, 100)
		}
		makeGap(2, "a", "b")
		wantMendedSoon(t, g)
		makeGap(3, "c", "d")
		wantMendedSoon(t, g)
		<-time.After(15 * time.Second)
		makeGap(3, "e", "f")
		wantMendedSoon(t, g)
		commits := g.Stats().Commits
		for range 100 { // half an hour
			makeGap(3, "g", "h")
			<-time.After(17 * time.Second)
		}
		if more := g.Stats().Commits - commits; more > 6 {
			t.Errorf("a holder that keeps losing rows has caused %d more commits", more)
		}
	})
}
