//go:build slow

package requests_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// deafRequests is a member that answers, and never ends to take a request.
type deafRequests struct{ requeststest.StoreSeat }

func (deafRequests) Request(ctx context.Context, _ ident.CID, _, _ ident.Signed) error {
	<-ctx.Done()
	return ctx.Err()
}

// Every backup looks for requests: a member that takes none does not hold it up for each.
func TestLookDespiteAMemberThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 3)
		for _, tag := range []string{"a", "b", "c"} {
			old, _ := b.Snapshot(tag, 1)
			b.Request(b.Lane.Key, []ident.CID{old}, 1, 2)
		}
		liar := b.Vault.Members[0].Node.Public()
		b.Seats[liar] = deafRequests{b.Seats[liar].(requeststest.StoreSeat)}
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		cases, _, err := requests.Docket(ctx, b.Council, releases.New(t.TempDir()))
		if took := time.Since(start); err != nil || len(cases) != 3 || took > poll.AskLimit {
			t.Errorf("%d cases after %v: %v", len(cases), took, err)
		}
		if list, err := b.Stores[3].Cases(b.Vault.ID(), ident.CID{}, 0); err != nil || len(list) != 3 {
			t.Errorf("the others know %d: %v", len(list), err)
		}
	})
}
