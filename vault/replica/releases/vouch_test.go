//go:build slow

package releases

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
)

func TestWhoseWordCounts(t *testing.T) {
	v := ledgertest.NewVault("vouch", 4).Change("vouch", ledgertest.Guardians(3, 2))
	owner, first := v.OwnerLane(), v.Charter
	chain, err := ledger.NewChain(v.Signed)
	if err != nil {
		t.Fatal(err)
	}
	replace := func(leaves ledger.Member, joins ledgertest.Member, waited bool) poll.Council {
		v.Others = []ledgertest.Member{joins}
		if chain, err = chain.Append(v.Succeed(owner, v.Next(func(ch *ledger.Charter) {
			ch.Members[slices.Index(ch.Members, leaves)] = joins.Listed()
			slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}), waited)); err != nil {
			t.Fatal(err)
		}
		return poll.Council{InForce: v.Charter, Chain: chain}
	}
	stranger, old := ledgertest.NewMember("stranger"), first.Members
	c, rows := replace(old[0], stranger, false), &archive{members: membersOf(first), tail: []byte{1}}
	if !vouch(c, []ident.PublicKey{old[1].Operator, old[2].Operator, old[3].Operator}) {
		t.Error("three members of the base are not enough")
	}
	if vouch(c, []ident.PublicKey{old[1].Operator, old[2].Operator, stranger.Operator.Public()}) {
		t.Error("a stranger and a liar need only one honest member")
	}
	if !rows.isVouched(c) {
		t.Error("one new member voids the rows")
	}
	if rows.isVouched(replace(old[1], ledgertest.NewMember("another"), true)) {
		t.Error("two former members and a liar still count")
	}
}
