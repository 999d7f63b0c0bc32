//go:build slow

package upkeep

import (
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/ledgerserver"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
)

// claimed is a vault of six members. Row 3 of a segment is with an honest node that is no member.
// A liar has certified that node too, has claimed another segment's shard for it, and was removed.
type claimed struct {
	*nodetest.Bench
	t       *testing.T
	steward *Steward
	who     *around
	node    ident.PublicKey
	shard   ledger.ReceiptShard
}

func newClaimed(t *testing.T) *claimed {
	x, remove := newClaim(t)
	remove()
	return x
}

// newClaim stops before the liar's removal, with the shard that it has claimed.
func newClaim(t *testing.T) (x *claimed, remove func()) {
	honest, liar := ledgertest.NewMember("honest"), ledgertest.NewMember("liar")
	v := ledgertest.NewVault("claimed", 6).Change("claimed", func(c *ledger.Charter) {
		c.Code.K, c.Code.N = 2, 4
		c.Admitted = slices.SortedFunc(slices.Values([]ident.PublicKey{honest.Operator.Public(), liar.Operator.Public()}), ident.PublicKey.Compare)
	})
	x = &claimed{Bench: nodetest.NewBenchOf(t, t.TempDir(), v, 0), t: t, node: honest.Node.Public()}
	x.steward, x.who = stewardOf(t, x.Bench)
	device, cred := x.Device("device", ledger.Full)
	owner, lane := v.OwnerLane(), v.Lane(device)
	k := lane.Commit("one", 2)
	k.Holders = append(slices.Clone(v.Members[:3]), honest)
	k.Body.Segments[1].Placement[3] = ledger.Nowhere
	k.Promise(lane)
	enrol, step := owner.Enrol(cred.Grant), lane.Finish(k)
	must(t, x.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Link(enrol)))
	must(t, x.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Link(step)))
	owner.Advance(enrol)
	lane.Advance(step)
	effect, err := ledger.ReadEffect(v.Charter, step.Entry, step.Body)
	must(t, err)
	row3 := func(i int) ledger.ReceiptShard {
		return ledger.ReceiptShard{Segment: effect.Segments[i].CID, Index: 3, Shard: effect.Segments[i].Descriptor.Shards[3]}
	}

	cert := honest.Describe()
	cert.Operator = liar.Operator.Public()
	honest.Certificate, err = ledger.SignNodeCertificate(liar.Operator, cert)
	must(t, err)
	x.Clock.Advance(5 * 24 * time.Hour) // the liar's turn
	x.shard = row3(1)
	must(t, x.offer(honest))
	return x, func() {
		x.shard = row3(0)
		next := v.Next(func(c *ledger.Charter) { c.Admitted = []ident.PublicKey{honest.Operator.Public()} })
		must(t, x.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(owner, next, false, lane)))
		x.survey()
		x.Clock.Advance(5 * 24 * time.Hour)
	}
}

func (x *claimed) survey() {
	_, err := x.steward.plan(x.t.Context())
	must(x.t, err)
}

func (x *claimed) offer(by ledgertest.Member) error {
	now := x.Clock.Now()
	receipt, err := ledger.SignReceipt(by.Vote, ledger.Receipt{
		Vault: x.Vault.ID(), Charter: x.Vault.Charter.CID(), Device: by.Node.Public(), Node: by.Node.Public(),
		Time: ledger.Millis(now), Until: ledger.Millis(now.Add(8 * 24 * time.Hour)), Shards: []ledger.ReceiptShard{x.shard},
	})
	must(x.t, err)
	return x.Ledgers.AddPlacement(x.t.Context(), x.Vault.ID(), ledgerrpc.Placement{Receipt: receipt, Certificate: by.Certificate})
}

// A node that one member misses once, and that all others reach, keeps its shards.
func TestRemovedClaimantTakesNoShardFromANode(t *testing.T) {
	t.Parallel()
	x := newClaimed(t)
	(&routes{Bench: x.Bench, bad: x.node}).audit(t, 0)
	x.who.finds = map[ident.PublicKey][]ledger.HolderReport{}
	for _, m := range x.Vault.Members[1:] {
		x.who.finds[m.Node.Public()] = []ledger.HolderReport{{Node: x.node, State: ledger.HolderOK}}
	}
	x.survey()
	for _, m := range x.Vault.Members[3:] {
		if err := x.offer(m); !errors.Is(err, member.ErrKept) {
			t.Fatalf("%s offers a receipt: %v, want %v", m.Name, err, member.ErrKept)
		}
	}
}

// The turns at a shard that the node loses begin then, and not with the liar's removal.
func TestRemovedClaimantOpensNoTurns(t *testing.T) {
	t.Parallel()
	x := newClaimed(t)
	must(t, x.Stores().Board.Lost(x.Vault.ID(), x.node, custody.Shard{Segment: x.shard.Segment, Index: 3}))
	x.survey()
	m, err := x.Stores().Member.Custody(x.Vault.ID())
	must(t, err)
	s, _ := m.Find(x.shard.Segment)
	if who := (&turns{Bench: x.Bench}).may(s, time.Time{}); len(who) != 1 {
		t.Errorf("%d operators may take the shard at once, want 1", len(who))
	}
}

// Any offer for a claimed shard makes members ask the node at once, before an audit has seen the claim.
func TestDeniedClaimCostsNoStanding(t *testing.T) {
	t.Parallel()
	x, _ := newClaim(t)
	var asked []shardrpc.Challenge
	x.Ledgers.Losses = &ledgerserver.LossChecker{Holder: func(ledger.Chain, ident.PublicKey) ledgerserver.Prover {
		return nodetest.Prover{Outcomes: nodetest.Answers(shardrpc.Missing), Asked: &asked}
	}}
	_ = x.offer(x.Vault.Members[3]) // it need not be that member's turn
	if h, _ := x.Stores().Board.Holder(x.Vault.ID(), x.node); h.Missing != 1 || h.Weight != findings.NewcomerWeight {
		t.Errorf("%d shards are missing, and the weight is %d: %s", h.Missing, h.Weight, h.Why)
	}
}
