package requests_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/poll"
	"holdfast/vault/requests"
	"holdfast/vault/requests/requeststest"
)

// slowLine is a member whose cases arrive at 600 KiB within poll.AskLimit.
type slowLine struct{ requeststest.StoreSeat }

func (s slowLine) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.StoreSeat.Cases(ctx, vault, after)
	select {
	case <-time.After(poll.AskLimit * time.Duration(len(slices.Concat(page...))) / (600 << 10)):
		return page, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// The owner's key asks for a deletion, and then for more than arrives in the usual time. The request must
// still be listed, or it could not be vetoed.
func TestLargeRequestsHideNoOpenOne(t *testing.T) {
	effort.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 0)
		entry, _ := b.Snapshot("one", 1)
		request := b.Request(b.Vault.Owner, []ident.CID{entry})
		b.Now = b.Now.Add(time.Hour)
		for i := range 4 {
			targets := make([]ident.CID, ledger.MaxTargets)
			for j := range targets {
				targets[j] = ident.SumDagCBOR(fmt.Append(nil, i, j))
			}
			b.Request(b.Vault.Owner, targets)
		}
		for node, s := range b.Seats {
			b.Seats[node] = slowLine{s.(requeststest.StoreSeat)}
		}
		cases, st, err := requests.Collect(t.Context(), b.Council)
		if err != nil || st.Answers != 4 {
			t.Fatalf("%d members answered: %v", st.Answers, err)
		}
		if k, err := requests.Find(cases, request.CID().Hex()); err != nil || !k.State.Open() {
			t.Errorf("the request is %q: %v", k.State, err)
		}
	})
}
