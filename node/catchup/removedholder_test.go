//go:build slow

package catchup

import (
	"context"
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
)

// A removed operator still serves its shards and its ledger, so it must hear of later revocations.
// Members show it the owner's lane, and no snapshot.
func TestRevokedAtARemovedHolder(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 5)
	first, removed := *v, v.Members[4]
	there, h := nodetest.NewBenchOf(t, t.TempDir(), &first, 0), nodetest.NewBenchOf(t, t.TempDir(), &first, 4)
	for _, b := range []*nodetest.Bench{there, h} {
		_, err := b.Ledgers.Accept(t.Context(), v.Signed)
		must(t, err)
	}
	device, cred := h.Device("device", ledger.Full)
	s, err := h.Open(device.Public(), cred)
	must(t, err)
	g := nodetest.Segment(t, 1000, 1)
	h.MustPut(s, g, 0)

	adopt := func(l ledger.Link) { must(t, there.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, l)) }
	owner, lane := v.OwnerLane(), v.Lane(device)
	enrol := owner.Enrol(cred.Grant)
	adopt(v.Link(enrol))
	owner.Advance(enrol)
	snapshot := lane.Snapshot("one", 1)
	adopt(v.Link(snapshot))
	lane.Advance(snapshot)
	adopt(v.Succeed(owner, v.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m == removed.Listed() })
	}), false, lane))
	revoke := owner.Revoke(device.Public())
	adopt(v.Link(revoke))

	there.Ledgers.Operator = func(_ context.Context, peer ident.PublicKey) ident.PublicKey {
		if peer == removed.Node.Public() {
			return removed.Operator.Public()
		}
		return ledgertest.Key("another operator").Public()
	}
	net := pipenet.New()
	host := net.Host(there.Me.Node.Public())
	t.Cleanup(host.Close)
	ledgerrpc.Serve(host, ledgerrpc.Config{Reader: there.Ledgers, Admit: there.Ledgers.Admit})
	askedBy := func(node ident.PublicKey) *ledgerrpc.Member {
		c := ledgerrpc.NewClient(net.Host(node), ledgerrpc.Limits{})
		t.Cleanup(c.Close)
		return c.Member(there.Me.Node.Public(), ident.Signed{})
	}
	member := askedBy(removed.Node.Public())
	charters := &members.Charters{Volume: h.Volume, Witnesses: oneWitness{there.Ledgers}, Log: h.Log}
	_, err = charters.Newest(t.Context(), v.ID())
	must(t, err)
	r := NewRevocations(RevocationsConfig{Volume: h.Volume, Charters: charters, Log: h.Log, At: func(ident.PublicKey) Peer { return member }})
	must(t, r.runOnce(t.Context()))

	if _, err := s.Has(t.Context(), []shardrpc.Ref{nodetest.Ref(g, 0)}); !errors.Is(err, shardrpc.ErrRevoked) {
		t.Errorf("a revoked device asks for shards: %v", err)
	}
	asks := ledgerrpc.Request{Peer: device.Public(), Verb: ledgerrpc.Body, Vault: v.ID(), Grant: cred.Grant}
	if err := h.Ledgers.Admit(t.Context(), asks); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("a revoked device asks for bodies: %v", err)
	}
	if _, err := member.Body(t.Context(), v.ID(), snapshot.Entry.Body); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("a removed operator asks for a snapshot: %v", err)
	}
	if _, err := askedBy(ledgertest.Key("stranger").Public()).Body(t.Context(), v.ID(), revoke.Entry.Body); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("a stranger asks for a revocation: %v", err)
	}
}
