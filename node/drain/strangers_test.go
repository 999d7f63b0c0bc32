//go:build slow

package drain

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/node/release"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store"
)

// namesRows is a member that names a holder for each row of a segment.
type namesRows struct {
	release.Placer
	vault *ledgertest.Vault
	me    ledgertest.Member
	rows  []ident.PublicKey
}

func (n namesRows) Placed(_ context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	p := ledger.Placed{Vault: vault, Charter: n.vault.Charter.CID(), Nonce: nonce, Operator: n.me.Operator.Public(), Clock: ledger.Millis(ledgertest.Start())}
	for _, s := range shards {
		p.Shards = append(p.Shards, ledger.PlacedShard{Segment: s.Segment, Index: s.Index, Node: n.rows[s.Index]})
	}
	return ledger.SignPlaced(n.me.Vote, p)
}

// invaded is a node that drains shard 0 of a 2-of-4 code, in a vault where the owner's key has seated a stranger.
type invaded struct {
	*draining
	key                  store.Key
	owner                *ledgertest.Lane
	b, c, liar, stranger ident.PublicKey // nodes
}

// borrowed is a stranger's node that greets with the liar's certificate.
var borrowed = ledgertest.Key("borrowed").Public()

func newInvaded(t *testing.T) invaded {
	d, key := withOldShard(t)
	v, stranger := d.Vault, ledgertest.NewMember("stranger")
	b, liar := v.Members[1], v.Members[3]
	in := invaded{d, key, v.OwnerLane(), b.Node.Public(), v.Members[2].Node.Public(), liar.Node.Public(), stranger.Node.Public()}
	_, err := d.Stores().Member.Accept(v.Signed)
	must(t, err)
	v.Others = []ledgertest.Member{stranger}
	next := v.Next(func(c *ledger.Charter) {
		c.Members = append(c.Members, stranger.Listed())
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	must(t, d.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(in.owner, next, false)))

	operators := map[ident.PublicKey]ident.PublicKey{keeps: d.Me.Operator.Public(), wiped: b.Operator.Public(), borrowed: liar.Operator.Public()}
	for _, m := range v.Members {
		operators[m.Node.Public()] = m.Operator.Public()
	}
	d.Greet = func(_ context.Context, node ident.PublicKey) (p2p.Node, error) {
		if node == silent {
			return p2p.Node{}, nodetest.ErrNoAnswer
		}
		return p2p.Node{State: p2p.Serving, Certificate: ledger.NodeCertificate{Operator: operators[node]}}, nil
	}
	return in
}

// expect begins a drain while all members name the same holders, and checks whether it is done.
func (in invaded) expect(t *testing.T, done bool, name string, rows ...ident.PublicKey) {
	t.Helper()
	v := in.Vault
	in.Members = func(node ident.PublicKey) release.Placer {
		i := slices.IndexFunc(v.Members, func(m ledgertest.Member) bool { return m.Node.Public() == node })
		return namesRows{vault: v, me: v.Members[i], rows: rows}
	}
	in.drain(time.Time{})
	in.look(t)
	in.drain(in.Clock.Now())
	if got := in.look(t); got.Done != done || (got.Unconfirmed == 0) != done {
		t.Errorf("%s: done %v, %d unconfirmed: %s", name, got.Done, got.Unconfirmed, got.Waits)
	}
}

// A stranger and a liar are f+1 witnesses. They take the shard of each node that drains, and make room
// for it by letting the previous one fall back to its wiped holder.
func TestWordsAndALiarEndNoDrain(t *testing.T) {
	t.Parallel()
	in := newInvaded(t)
	in.expect(t, true, "the stranger takes its share", in.stranger, in.b, in.c, in.liar)
	in.expect(t, true, "a holder is down, and the stranger has nothing", keeps, silent, in.c, in.liar)
	in.expect(t, false, "the previous shard fell back to a wiped node", in.stranger, wiped, in.c, in.liar)
	in.expect(t, false, "the liar takes it", in.liar, wiped, in.c, in.stranger)
	in.expect(t, false, "an earlier stranger has the previous shard", in.stranger, removed, in.c, in.liar)
	in.expect(t, false, "the liar has certified that stranger's node", in.stranger, borrowed, in.c, in.liar)
}

// The two can also tell a receipt of the operator's other node. That uses up its share, and a shard that
// the commit left unplaced then has no holder.
func TestDisplacedShardEndsNoDrain(t *testing.T) {
	t.Parallel()
	in := newInvaded(t)
	in.expect(t, false, "one honest shard would be left", nowhere, in.stranger, keeps, in.liar)
	in.expect(t, true, "enough are left without it", nowhere, in.b, in.c, in.liar)
	in.expect(t, true, "released", nowhere, nowhere, nowhere, nowhere)
}

// A charter that waited makes a new base. The stranger's placements outlast it, and so does its word as a witness.
func TestRemovedStrangerEndsNoDrain(t *testing.T) {
	t.Parallel()
	in := newInvaded(t)
	v := in.Vault
	next := v.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Node == in.stranger })
		ledgertest.Guardians(3, 2)(c)
	})
	must(t, in.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(in.owner, next, true)))
	in.expect(t, false, "the liar has certified the stranger's node", borrowed, wiped, in.c, in.liar)
	in.expect(t, false, "the shard is displaced", nowhere, removed, keeps, in.liar)
	in.expect(t, true, "an honest move while a holder is down", keeps, silent, in.c, in.liar)

	moved := store.Reason{Release: ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{}), Time: ledger.Millis(in.Clock.Now())}
	must(t, in.Stores().Shelf.Discard(t.Context(), in.key, moved))
	in.expect(t, true, "the copy waits in the trash", keeps, in.b, in.c, in.liar)
	in.expect(t, false, "its new holder was wiped", wiped, in.b, in.c, in.liar)
}

// A stranger and a liar decide the median of three reports.
func TestWordsAndALiarHideNoLossFromCanStop(t *testing.T) {
	t.Parallel()
	in := newInvaded(t)
	whole := ledger.HolderReport{Node: in.b, State: ledger.HolderOK, Since: 1, Shards: 1}
	lost := whole
	lost.Missing = 1
	for third, want := range map[ledger.HolderReport]bool{whole: true, lost: false} {
		said := map[ident.PublicKey][]ledger.HolderReport{in.stranger: {whole}, in.liar: {whole}, in.c: {third}}
		c := checker(t, in.Bench, nil, nil)
		c.At = func(node ident.PublicKey) ledgerrpc.Auditor { return audited{in.Bench, node, said[node]} }
		v, err := c.ask(t.Context(), in.Vault.ID(), held{}, map[ident.PublicKey]bool{in.b: true})
		must(t, err)
		if v.up(in.b) != want {
			t.Errorf("the honest member misses %d shards: the holder counts: %v", third.Missing, !want)
		}
	}
}
