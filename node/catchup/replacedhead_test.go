//go:build slow

package catchup

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/shardrpc"
)

// lanePeer is a member that serves an owner's lane from memory.
type lanePeer struct {
	deafPeer
	links  [][]byte
	bodies map[ident.CID][]byte
	lowest int64 // height that was asked for
}

// put sets the head of the lane, certified at an attempt by all members.
func (p *lanePeer) put(t *testing.T, v *ledgertest.Vault, s ledgertest.Step, attempt int64) {
	t.Helper()
	var all []int
	for i := range v.Members {
		all = append(all, i)
	}
	link, err := ledger.Link{Entry: s.Signed, Cert: v.CertificateOf(s, attempt, all...)}.Encode()
	must(t, err)
	p.links = append(p.links[:s.Entry.Height-1], link)
	p.bodies[s.Entry.Body] = s.Body
}

func (p *lanePeer) Links(_ context.Context, _ ident.CID, _ ident.PublicKey, from int64, limit int) ([][]byte, error) {
	p.lowest = min(p.lowest, from)
	rest := p.links[min(int(from)-1, len(p.links)):]
	return rest[:min(limit, len(rest))], nil
}

func (p *lanePeer) Body(_ context.Context, _, body ident.CID) ([]byte, error) {
	return p.bodies[body], nil
}

// A holder has read a head that was never final. It follows the entry that replaces it, without
// reading the lane again: a long one would not fit into a run.
func TestHolderFollowsAReplacedHead(t *testing.T) {
	t.Parallel()
	const below = 3
	v := ledgertest.NewVault("bench", 1)
	b := nodetest.NewBenchOf(t, t.TempDir(), v, 0)
	chain, err := ledger.NewChain(v.Signed)
	must(t, err)
	p, owner := &lanePeer{bodies: map[ident.CID][]byte{}}, v.OwnerLane()
	r := NewRevocations(RevocationsConfig{Volume: b.Volume, At: func(ident.PublicKey) Peer { return p }, Log: b.Log})
	read := func() {
		for range 2 {
			if err := r.from(t.Context(), chain, v.Charter.Members[0], r.limit); err != nil {
				t.Log(err)
			}
		}
	}
	add := func(s ledgertest.Step, attempt int64) { p.put(t, v, s, attempt); owner.Advance(s) }
	kept, stolen, book := ledgertest.Key("kept"), ledgertest.Key("stolen").Public(), b.Stores().Book
	add(owner.Enrol(v.Grant(kept, ledger.Append)), 0)
	for i := range below {
		add(owner.Revoke(ledgertest.Key(strconv.Itoa(i)).Public()), 0)
	}
	raised, dropped := owner.Enrol(v.Grant(kept, ledger.Full)), owner.Revoke(kept.Public())
	p.put(t, v, raised, 0)
	read()
	p.lowest = raised.Entry.Height
	p.put(t, v, dropped, 1)
	read()
	if !book.Revoked(v.ID(), kept.Public()) {
		t.Error("a revocation at the height of the known head is not learnt")
	}
	p.put(t, v, raised, 0)
	read()
	if !book.Revoked(v.ID(), kept.Public()) {
		t.Error("a lower attempt takes a revocation back")
	}
	add(owner.Revoke(stolen), 2)
	add(owner.Revoke(ledgertest.Key("later").Public()), 0)
	read()
	g, _ := book.Grant(v.ID(), kept.Public())
	if !book.Revoked(v.ID(), stolen) || book.Revoked(v.ID(), kept.Public()) || g.Rights != ledger.Append {
		t.Errorf("stolen revoked: %v, kept revoked: %v, rights %v", book.Revoked(v.ID(), stolen), book.Revoked(v.ID(), kept.Public()), g.Rights)
	}
	if p.lowest < raised.Entry.Height {
		t.Errorf("the lane is read again from height %d", p.lowest)
	}
}

// Any peer can have a holder accept a vault's first charter. If those members are gone, that
// ledger learns nothing more, and must not stand in for the owner's lane.
func TestPlantedLedgerHidesNoRevocation(t *testing.T) {
	t.Parallel()
	holder, successor := ledgertest.NewMember("holder"), ledgertest.NewMember("successor")
	v := ledgertest.NewVault("bench", 4).Change("moves", func(c *ledger.Charter) {
		ledgertest.Guardians(2, 2)(c)
		c.Admitted = []ident.PublicKey{holder.Operator.Public()}
	})
	first := *v
	first.Members = append(slices.Clone(v.Members), holder, successor)
	h, there := nodetest.NewBenchOf(t, t.TempDir(), &first, 4), nodetest.NewBenchOf(t, t.TempDir(), &first, 5)
	device, cred := h.Device("device", ledger.Full)
	s, err := h.Open(device.Public(), cred)
	must(t, err)
	h.MustPut(s, nodetest.Segment(t, 1000, 1), 0)
	accept := func(b *nodetest.Bench) {
		_, err := b.Ledgers.Key(t.Context(), v.ID(), ledger.KeyNonce(v.ID()))
		must(t, err)
		_, err = b.Ledgers.Accept(t.Context(), first.Signed)
		must(t, err)
	}
	accept(there)
	accept(h)
	adopt := func(l ledger.Link) { must(t, there.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, l)) }
	owner := v.OwnerLane()
	enrol := owner.Enrol(cred.Grant)
	adopt(v.Link(enrol))
	must(t, h.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Link(enrol)))
	owner.Advance(enrol)
	v.Others = []ledgertest.Member{successor}
	adopt(v.Succeed(owner, v.Next(func(c *ledger.Charter) { c.Members = []ledger.Member{successor.Listed()} }), true))

	charters := &members.Charters{Volume: h.Volume, Witnesses: oneWitness{there.Ledgers}, Log: h.Log}
	r := NewRevocations(RevocationsConfig{Volume: h.Volume, Charters: charters, Log: h.Log, At: func(ident.PublicKey) Peer {
		return countingPeer{there.Ledgers, new(int)}
	}})
	less := owner.Enrol(h.Reduced(device.Public(), func(g *ledger.Grant) { g.Rights = ledger.Read }))
	adopt(v.Link(less))
	owner.Advance(less)
	must(t, r.runOnce(t.Context()))
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, nodetest.Segment(t, 1000, 2), 0); !errors.Is(err, shardrpc.ErrForbidden) {
		t.Errorf("with the old grant: %v", err)
	}
	adopt(v.Link(owner.Revoke(device.Public())))
	must(t, r.runOnce(t.Context()))
	if _, err := h.Open(device.Public(), cred); !errors.Is(err, shardrpc.ErrRevoked) {
		t.Errorf("a revoked device is let in: %v", err)
	}
}

// A new member was given a void head whose attempt is higher than that of any certificate which
// the others have kept of the final entry. It catches up all the same.
func TestCatchUpPastARivalOfAHigherAttempt(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	must(t, c.puller.runOnce(t.Context()))
	v := c.Away.Vault
	must(t, c.Away.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(c.Lane.Snapshot("rival", 1), 1, 0, 1, 2, 3, 4)))
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("final", 1))
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("later", 1))
	for range 2 {
		must(t, c.puller.runOnce(t.Context()))
	}
	c.wantEqual()
}
