package members_test

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/shardserver"
)

// Law: those who were a vault's members once keep no holder under the charter of then, where their
// old keys could release everything. It hears of the charter in force from the members of the one
// that devices show, and from its own ledger if it has one.
func TestFormerMembersHideNoCharterFromHolders(t *testing.T) {
	t.Parallel()
	for _, member := range []bool{false, true} {
		v := ledgertest.NewVault("bench", 4)
		b := nodetest.NewBenchOf(t, t.TempDir(), v, 3)
		if member {
			_, err := b.Ledgers.Accept(t.Context(), v.Signed)
			must(t, err)
		}
		late := ledgertest.NewMember("late")
		v.Others = []ledgertest.Member{late}
		next := v.Next(func(c *ledger.Charter) {
			c.Members = append(c.Members, late.Listed())
			slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		})
		link := v.Succeed(v.OwnerLane(), next, false)
		encoded, err := link.Encode()
		must(t, err)
		who := &nodetest.CharterWitnesses{Node: late.Node.Public(), Links: func(int64) [][]byte { return [][]byte{encoded} }}
		newest := &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}
		b.Shelf.Learner = &shardserver.CharterLearner{Charters: newest, Now: b.Clock.Now}
		if member {
			who.Node = b.Me.Node.Public() // nobody else tells
			who.Links = func(int64) [][]byte { return nil }
			must(t, b.Stores().Member.Adopt(v.ID(), link))
		}
		key, shown := b.Device("device", ledger.Full)
		if !member {
			shown.Successors = append(shown.Successors, next)
		}
		s, err := b.Open(key.Public(), shown)
		must(t, err)
		b.MustPut(s, nodetest.Segment(t, 1000, 1), 0)
		chain, err := newest.Newest(t.Context(), v.ID())
		if err != nil || chain.Current().CID() != v.Charter.CID() {
			t.Errorf("member: %v: %d charters are known, %v", member, chain.Len(), err)
		}
	}
}
