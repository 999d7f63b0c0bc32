//go:build slow

package requests_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/lookup"
)

// unfinished is a member whose list breaks off after its first page.
type unfinished struct{ poll.Seat }

func (s unfinished) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, poll.ErrNetwork
	}
	return s.Seat.Cases(ctx, vault, after)
}

// One honest member is a quorum with a stranger and a liar. No look is complete if its list is cut off.
func TestOneHonestMemberShowsARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 0)
		target, _ := b.Snapshot("a", 1)
		liars, honest := b.SeatStranger()
		for _, m := range liars {
			b.Seats[m.Node.Public()] = showing{}
		}
		b.Request(b.Vault.Owner, []ident.CID{target}, 0)
		if cases, _, err := requests.Collect(t.Context(), b.Council); err != nil || len(cases) != 1 || !cases[0].NeedsAttention() {
			t.Errorf("%d requests are shown: %v", len(cases), err)
		}
		keeper := honest[0].Node.Public()
		b.Seats[keeper] = unfinished{b.Seats[keeper]}
		if _, st, err := requests.Collect(t.Context(), b.Council); err != nil || st.Enough() == nil {
			t.Errorf("the look is %v without that member's list: %v", st.Freshness, err)
		}
		b.Seats[keeper] = switchedOff{}
		if _, st, err := requests.Collect(t.Context(), b.Council); err != nil || st.Enough() != nil {
			t.Errorf("the look is %v while one member is down: %v", st.Freshness, err)
		}
	})
}

// switchedOff is a member that is down.
type switchedOff struct{ poll.Seat }

func (switchedOff) Cases(context.Context, ident.CID, ident.CID) ([][]byte, error) {
	return nil, poll.ErrNetwork
}

// Two that lie and one that knows of a revocation call a request void that the fourth judges open.
func TestStrangerAndLiarEndNoRequest(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	target, _ := b.Snapshot("a", 1)
	liars, honest := b.SeatStranger()
	request := b.Request(b.Lane.Key, []ident.CID{target}, 0)
	void, err := ledger.Case{Request: request, First: ledger.Millis(b.Now), State: ledger.StateVoid}.Encode()
	b.Must(err)
	for _, m := range append(liars, honest[1]) {
		b.Seats[m.Node.Public()] = showing{page: [][]byte{void}}
	}
	if k := b.Unspread(); !k.NeedsAttention() {
		t.Errorf("it is shown as %s", k.State)
	}
}

// A clock that is set ahead makes every request look expired. Three of four members still set a wrong one right.
func TestStrangerSetsNoClock(t *testing.T) {
	const ahead = ledger.RequestLife + time.Hour
	b := requeststest.NewChamber(t, 4, 0)
	liars, honest := b.SeatStranger()
	saying := func(members ...ledgertest.Member) (nodes []p2p.Node) {
		for _, m := range members {
			nodes = append(nodes, p2p.Node{Certificate: ledger.NodeCertificate{Node: m.Node.Public(), Operator: m.Operator.Public()}, Seen: b.Now, Skew: ahead})
		}
		return nodes
	}
	if got := lookup.VouchedBy(b.Now, saying(liars...), b.Council.Chain); !got.Equal(b.Now) {
		t.Errorf("two members move the clock by %v", got.Sub(b.Now))
	}
	if got := lookup.VouchedBy(b.Now, saying(append(liars, honest[0])...), b.Council.Chain); got.Sub(b.Now) != ahead {
		t.Errorf("three members move the clock by %v", got.Sub(b.Now))
	}
}
