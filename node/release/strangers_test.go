//go:build slow

package release

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/book"
	"holdfast/node/nodetest"
	"holdfast/store"
)

// ledgerOf is an honest member, which answers from its ledger.
type ledgerOf struct {
	Placer
	store *member.Store
}

func (l ledgerOf) Placed(_ context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	return l.store.Placed(vault, nonce, shards)
}

// The owner's key alone seats a stranger. With one liar that makes f+1 witnesses, so honest members count
// whatever the two tell. The stranger takes one shard after the other: a backdated receipt frees its share.
func TestWordsAndALiarEraseNoShards(t *testing.T) {
	t.Parallel()
	t.Run("holders stay", func(t *testing.T) { strangerTakesShards(t, false) })
	t.Run("holders drain", func(t *testing.T) { strangerTakesShards(t, true) })
}

func strangerTakesShards(t *testing.T, draining bool) {
	v := ledgertest.NewVault("bench", 4) // 2 of 4
	liar, stranger := v.Members[3], ledgertest.NewMember("stranger")
	owner, lane := v.OwnerLane(), v.Lane(ledgertest.Key("laptop"))
	var honest []*away
	for i := range 3 {
		b := nodetest.NewBenchOf(t, t.TempDir(), v, i)
		_, err := b.Stores().Member.Accept(v.Signed)
		must(t, err)
		honest = append(honest, newAwayOn(t, b))
	}
	g := honest[0].segment
	for i, a := range honest[:2] {
		a.key = a.MustPut(a.Session(), g, i)
	}
	decide := func(l *ledgertest.Lane, s ledgertest.Step, link func(ledgertest.Step) ledger.Link) {
		for _, a := range honest {
			_, err := a.Stores().Member.Propose(v.ID(), s.Proposal, s.Signed, s.Body)
			must(t, err)
			must(t, a.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link(s)))
		}
		l.Advance(s)
	}
	decide(owner, owner.Enrol(v.Grant(lane.Key, ledger.Append)), v.Link)
	commit := lane.Commit("backup", 1)
	commit.Body.Segments[0].Descriptor = g.Descriptor
	commit.Promise(lane)
	decide(lane, lane.Finish(commit), v.Link)

	v.Others = []ledgertest.Member{stranger}
	next := v.Next(func(c *ledger.Charter) {
		c.Members = append(c.Members, stranger.Listed())
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	decide(owner, owner.Succession(ledger.CharterBody{Charter: next, Freezes: v.Freezes(lane, owner)}), v.Final)
	v.GoOver(next)

	for row, victim := range honest[:2] {
		when := ledger.Millis(ledgertest.Start()) + int64(2-row)
		receipt, err := ledger.SignReceipt(stranger.Vote, ledger.Receipt{
			Vault: v.ID(), Charter: v.Charter.CID(), Device: lane.Key.Public(), Node: stranger.Node.Public(), Time: when, Until: when + 8*24*3600*1000,
			Shards: []ledger.ReceiptShard{{Segment: g.CID, Index: int64(row), Shard: g.Parsed.Shards[row]}},
		})
		must(t, err)
		told := ledger.Placement{V: 1, Receipt: receipt, Cert: stranger.Certificate}
		for _, a := range honest {
			if err := a.Stores().Member.AdoptPlacement(v.ID(), told, liar.Operator.Public(), nil); !errors.Is(err, member.ErrKept) {
				t.Fatalf("on one member's word: %v", err)
			}
			must(t, a.Stores().Member.AdoptPlacement(v.ID(), told, stranger.Operator.Public(), nil))
		}
		victim.other, victim.draining = stranger.Node.Public(), draining
		for _, m := range []ledgertest.Member{liar, stranger} {
			victim.scribes.says[m.Node.Public()] = scribe{at: victim.other, since: ledgertest.Start(), vote: m.Vote, charge: v.Charter.CID()}
		}
		victim.MovedSweeper.Members = func(node ident.PublicKey) Placer {
			if i := slices.IndexFunc(honest, func(a *away) bool { return a.Self == node }); i >= 0 {
				return ledgerOf{oneScribe{victim.scribes, node}, honest[i].Stores().Member}
			}
			return oneScribe{victim.scribes, node}
		}
		for _, wait := range []time.Duration{25 * time.Hour, victim.trash() + time.Hour} {
			for _, a := range honest {
				a.Clock.Advance(wait)
			}
			must(t, victim.runOnce(t.Context()))
		}
		if !victim.Has(victim.key) {
			t.Errorf("shard %d has left its holder; %d in the trash", row, victim.binned())
		}
	}
}

// Members may count a placement with a removed operator on the word of removed members alone.
func TestDrainLeavesNoShardToTheRemoved(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 5)
	a := newAwayOn(t, nodetest.NewBenchOf(t, t.TempDir(), v, 0))
	_, err := a.Stores().Member.Accept(v.Signed)
	must(t, err)
	a.other, a.draining = v.Members[4].Node.Public(), true
	next := v.Next(func(c *ledger.Charter) { c.Members = c.Members[:4] })
	must(t, a.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(v.OwnerLane(), next, false)))
	for _, found := range []bool{false, true} {
		a.edit(4, func(s *scribe) { s.at, s.charge, s.heard = a.other, v.Charter.CID(), !found })
		must(t, a.follow(t.Context(), v.ID(), []store.Key{a.key}))
		if a.Has(a.key) == found {
			t.Errorf("findings %v: the shard is there: %v", found, a.Has(a.key))
		}
	}
}

// A stranger, a liar and a member that has missed an entry must not have its shards removed as provisional.
func TestWordsAndALiarCallNoShardProvisional(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	k := b.MustPut(b.Session(), nodetest.Segment(t, 10_000, 1), 0)
	v, stranger := b.Vault, ledgertest.NewMember("stranger")
	_, err := b.Stores().Member.Accept(v.Signed)
	must(t, err)
	v.Others = []ledgertest.Member{stranger}
	must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) {
		c.Members[3], c.Admitted = stranger.Listed(), []ident.PublicKey{c.Members[3].Operator}
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}), false)))
	b.Clock.Advance(book.Hold + time.Hour)
	for _, answers := range []int{3, 4} {
		says := b.Say(slices.Repeat([]ledger.State{unknown}, answers)...)
		for node, o := range says {
			o.Charter = v.Charter.CID()
			says[node] = o
		}
		must(t, newSweeper(b, &nodetest.FakeWitnesses{Vault: v, Says: says}).Sweep(t.Context()))
		if b.Has(k) != (answers < 4) {
			t.Errorf("%d members know nothing of it: kept %v", answers, b.Has(k))
		}
	}
}
