//go:build slow

package requests_test

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// callsVoid is a member that shows every request as void, and consents all the same.
type callsVoid struct{ poll.Seat }

func (s callsVoid) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	for i := 0; err == nil && i < len(page); i++ {
		var c ledger.Case
		if c, err = ledger.ParseCase(page[i]); err == nil {
			c.State = ledger.StateVoid
			page[i], err = c.Encode()
		}
	}
	return page, err
}

// One honest member gets a request before the device's grant is renewed, so it is void there alone.
// A liar calls it void too. The other two and the liar are a quorum, so it must be shown as open.
func TestRequestThatCanPassIsShownAsOpen(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	entry, segments := b.Snapshot("one", 1)
	limited := b.Grant
	limited.Expires = ledger.Millis(b.Now.Add(365 * requeststest.Day))
	grant, err := ledger.SignGrant(b.Vault.Owner, limited)
	b.Must(err)
	b.Run(b.Owner, b.Owner.Enrol(grant))
	b.Request(b.Lane.Key, []ident.CID{entry}, 0)
	b.Run(b.Owner, b.Owner.Enrol(b.Vault.Grant(b.Lane.Key, ledger.Full)))
	b.Only() // hands the request to the others
	b.Approve(2)

	liar := b.Vault.Members[1].Node.Public()
	b.Seats[liar] = callsVoid{b.Seats[liar]}
	k := b.Only()
	if !k.NeedsAttention() {
		t.Errorf("the request is shown as %s", k.State)
	}
	b.Now = b.Now.Add(31 * requeststest.Day)
	var done requests.Carried
	b.Must(requests.ReleaseSegments(t.Context(), b.Council, k, segments, map[ident.CID]bool{}, &done))
	if done.Segments != len(segments) {
		t.Errorf("%d segments were released", done.Segments)
	}
}

// remembers is a member that goes on showing the cases of an earlier day.
type remembers struct {
	poll.Seat
	page [][]byte
}

func (s remembers) Cases(_ context.Context, _, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, nil
	}
	return s.page, nil
}

// Honest members forget an old request when a new one comes. A liar still shows it as open.
func TestForgottenRequestIsExpired(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	entry, _ := b.Snapshot("one", 1)
	old := b.Request(b.Vault.Owner, []ident.CID{entry}, 1)
	page, err := b.Stores[1].Cases(b.Vault.ID(), ident.CID{}, 0)
	b.Must(err)
	liar := b.Vault.Members[1].Node.Public()
	b.Seats[liar] = remembers{b.Seats[liar], page}
	b.Now = b.Now.Add(ledger.RequestLife)
	b.WantState(ledger.StateRequested) // known to one member, and handed to the others

	b.Now = b.Now.Add(ledger.RequestKept + requeststest.Day)
	b.Request(b.Vault.Owner, []ident.CID{entry})
	cases, _, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	if k, err := requests.Find(cases, old.CID().Hex()); err != nil || len(k.Views) != 1 || k.State != ledger.StateExpired {
		t.Errorf("%d members show it, and it is %s: %v", len(k.Views), k.State, err)
	}
}
