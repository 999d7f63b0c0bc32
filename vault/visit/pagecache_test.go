//go:build slow

package visit

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/local"
)

// pageCounter counts the requests for more than a head.
type pageCounter struct {
	laneReader
	pages *atomic.Int64
}

func (c pageCounter) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	if limit > 1 {
		c.pages.Add(1)
	}
	return c.laneReader.Links(ctx, vault, lane, from, limit)
}

func TestALaneIsFetchedAgainOnlyIfItHasChanged(t *testing.T) {
	b, home := requeststest.NewChamber(t, 4, 0), local.Home{Cache: t.TempDir()}
	reads := func(snapshots int, fetches bool) {
		t.Helper()
		v, counter := visitOf(b), pageCounter{storeLanes{b.Stores[1]}, new(atomic.Int64)}
		v.lanes = func(ledger.Member) laneReader { return counter }
		v.UseCache(home)
		if got := len(v.readStock(t.Context()).items); got != snapshots || (counter.pages.Load() > 0) != fetches {
			t.Errorf("%d of %d snapshots, with %d pages from members", got, snapshots, counter.pages.Load())
		}
	}
	for i := range 3 {
		b.Snapshot(fmt.Sprint(i), 1)
	}
	reads(3, true)
	reads(3, false)
	b.Snapshot("later", 1) // the cached page no longer fits
	reads(4, true)
}
