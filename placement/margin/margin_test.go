package margin

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"holdfast/erasure"
	_ "holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/store/seats"
)

// spread returns a vault without data. Its holders are numbered as its members.
func spread(members int, code erasure.Code) Vault {
	v := Vault{ledgertest.NewVault("shop", members).Charter, custody.New()}
	v.Charter.Code = ledger.Code(code)
	for _, m := range v.Charter.Members {
		v.Custody.Holder(custody.Holder{Node: m.Node, Operator: m.Operator})
	}
	return v
}

func (v Vault) with(held ...int) Vault {
	v.Custody.Add(custody.Segment{CID: ident.SumDagCBOR(fmt.Append(nil, v.Custody.Len())), Code: v.Charter.Coded(), RowSize: 1 << 14, Held: held})
	return v
}

func (v Vault) nodes(numbers ...int) (all []ident.PublicKey) {
	for _, i := range numbers {
		all = append(all, v.Custody.Holders()[i].Node)
	}
	return all
}

func fiveShops() Vault { return spread(5, erasure.Code{K: 2, N: 5}).with(0, 1, 2, 3, 4) }

func TestLevelsAndCommands(t *testing.T) {
	t.Parallel()
	five, seven := fiveShops(), spread(7, erasure.Code{K: 3, N: 7}).with(0, 1, 2, 3, 4, 5, 6)
	down := func(v Vault, numbers ...int) Losses { return Losses{Down: v.nodes(numbers...)} }
	lasting := func(l Losses) Findings { return Findings{Now: l, Lasting: l, Closed: true} }
	writtenWithout := spread(5, erasure.Code{K: 2, N: 6})
	spare := ledgertest.NewMember("spare")
	writtenWithout.Charter.Admitted = []ident.PublicKey{spare.Operator.Public()}
	writtenWithout.Custody.Holder(custody.Holder{Node: spare.Node.Public(), Operator: spare.Operator.Public()})
	writtenWithout.with(0, 1, 2, 3, 4, custody.Nowhere)
	replaced, following := fiveShops(), fiveShops()
	replaced.Charter.Number, replaced.Charter.Guardians = 2, nil
	following.Charter.Follow.AbsentAfter = 30 * 86400
	for name, c := range map[string]struct {
		vault Vault
		found Findings
		want  Report
	}{
		"whole":                  {five, Findings{}, Report{Margin{2, 4}, Whole, "", ""}},
		"the words may be spent": {replaced, lasting(down(replaced, 0)), Report{Margin{1, 3}, Critical, AskStatus, ""}},
		"it follows":             {following, lasting(down(following, 0)), Report{Margin{1, 3}, Critical, Admit, ""}},
		"a restart":              {five, Findings{Now: down(five, 0)}, Report{Margin{1, 3}, Whole, "", ""}},
		"one is gone":            {five, lasting(down(five, 0)), Report{Margin{1, 3}, Critical, Follow, ""}},
		"one gone, one off":      {five, Findings{Now: down(five, 0, 1), Lasting: down(five, 0), Closed: true}, Report{Margin{0, 2}, Critical, Await, five.names(0, 1)}},
		"three are gone":         {five, lasting(down(five, 0, 1, 2)), Report{Margin{0, 1}, Critical, Move, five.names(0, 1, 2)}},
		"two leave":              {five, lasting(Losses{Leaving: five.nodes(0, 1)}), Report{Margin{0, 2}, Critical, Follow, five.names(0, 1)}},
		"one evicts":             {five, lasting(Losses{Evicting: five.nodes(0)}), Report{Margin{1, 3}, Critical, AskStatus, ""}},
		"lost votes":             {five, lasting(Losses{Voteless: five.nodes(0)}), Report{Margin{1, 4}, Critical, Renew, ""}},
		"one of seven":           {seven, lasting(down(seven, 0)), Report{Margin{2, 4}, Reduced, Follow, ""}},
		"an open network":        {seven, Findings{Now: down(seven, 0), Lasting: down(seven, 0)}, Report{Margin{2, 4}, Reduced, AskStatus, ""}},
		"a shard has no place":   {writtenWithout, lasting(down(writtenWithout, 5)), Report{Margin{2, 4}, Reduced, AskStatus, ""}},
		"no data":                {spread(4, erasure.Code{K: 2, N: 4}), Findings{}, Report{Margin{2, 3}, Whole, "", ""}},
		"two shards each":        {spread(7, erasure.Code{K: 4, N: 14}), Findings{}, Report{Margin{3, 6}, Whole, "", ""}},
	} {
		if got := c.vault.Judge(c.found); got != c.want {
			t.Errorf("%s: %#v, not %#v", name, got, c.want)
		}
	}
}

func TestTheSeatsOfAStoreAreOneLoss(t *testing.T) {
	t.Parallel()
	v := fiveShops()
	for i := range 3 {
		v.Charter.Members[i].Zone = seats.Zone{Machine: "0123abcd", Disk: i + 1}.String()
	}
	if got, want := v.After(Losses{}), (Margin{1, 2}); got != want {
		t.Errorf("%#v, not %#v", got, want)
	}
}

// Each number is the size of the smallest set of further losses that ends what it is about.
func TestNumbersAgainstEverySetOfLosses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members := rapid.IntRange(4, 8).Draw(t, "members")
		v := spread(members, erasure.Code{K: rapid.IntRange(1, members/2).Draw(t, "k"), N: members})
		segments := rapid.SliceOfN(rapid.SliceOfN(rapid.IntRange(custody.Nowhere, members-1), members, members), 1, 3).Draw(t, "segments")
		for _, held := range segments {
			v.with(held...)
		}
		down := rapid.SliceOfN(rapid.IntRange(0, members-1), 0, 3).Draw(t, "down")
		want, code := Margin{members, members}, v.Charter.Coded()
		for further := range uint(1) << members {
			isLost := func(i int) bool { return i == custody.Nowhere || slices.Contains(down, i) || further&(1<<i) != 0 }
			left := 0
			for i := range members {
				if !isLost(i) {
					left++
				}
			}
			if left < v.Charter.Quorum() || left < min(code.N, code.K+v.Charter.Away()) {
				want.BackupsStopAfter = min(want.BackupsStopAfter, bits.OnesCount(further))
			}
			if slices.ContainsFunc(segments, func(held []int) bool { return len(slices.DeleteFunc(slices.Clone(held), isLost)) < code.K }) {
				want.DataGoneAfter = min(want.DataGoneAfter, bits.OnesCount(further))
			}
		}
		if got := v.After(Losses{Down: v.nodes(down...)}); got != want {
			t.Fatalf("%#v, not %#v", got, want)
		}
	})
}

func TestWords(t *testing.T) {
	t.Parallel()
	for m, want := range map[Margin]string{
		{1, 3}: "backups stop after 1 more loss, and the data is gone after 3",
		{0, 2}: "no backup is possible, and the data is gone after 2 more losses",
		{2, 0}: "backups stop after 2 more losses, and not all data can be read",
		{0, 0}: "no backup is possible, and not all data can be read",
	} {
		if m.String() != want {
			t.Errorf("%q, not %q", m, want)
		}
	}
}

// names lists some members as a report does.
func (v Vault) names(members ...int) string {
	var all []string
	for _, i := range members {
		all = append(all, v.Charter.Members[i].Name)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}
