package tablestore_test

import (
	"context"
	"testing"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

// The clock is synthetic, so a refused write takes no time unless it waits for the holders.
func TestNobodyWaitsOutAStallWhileHoldingTheLane(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		objects{}.put(g, "a", 100)
		for _, n := range v.Nodes[:2] {
			n.Set(memvault.Hung)
			defer n.Set(memvault.Up)
		}
		if err := g.tryPut("b", noise(100)); err == nil {
			t.Fatal("two of four holders have acknowledged a write")
		}
		var waited time.Duration
		err := g.WithLane(journal.Patiently(t.Context()), func(ctx context.Context) error {
			began := time.Now()
			defer func() { waited = time.Since(began) }()
			return g.Update(ctx, func(tx table.Tx) error { tx.Delete([]byte("a")); return nil })
		})
		if err == nil || waited > 0 {
			t.Errorf("the write has ended after %v with %v", waited, err)
		}
	})
}
