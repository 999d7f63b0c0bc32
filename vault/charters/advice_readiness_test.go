//go:build slow

package charters

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestReadinessEndsWithTheLastReplacement(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		members, guardians int
		want               Readiness
	}{{4, 0, NeedsFirstGuardians}, {4, 3, NeedsSpare}, {8, 0, Ready}} {
		v := ledgertest.NewVault("shop", c.members)
		if c.guardians > 0 {
			v = v.Change("shop", ledgertest.Guardians(c.guardians, 2))
		}
		chain, err := ledger.NewChain(v.Signed)
		if err != nil {
			t.Fatal(err)
		}
		if got := ReadinessOf(chain, ledgertest.Start()); got != Ready {
			t.Errorf("a new vault %+v: %v", c, got)
		}
		newcomer := ledgertest.NewMember("newcomer")
		v.Others = append(v.Others, newcomer)
		next := v.Next(func(ch *ledger.Charter) {
			n := newcomer.Describe()
			ch.Members = append(slices.Clone(ch.Members[1:]), ledger.Member{Operator: n.Operator, Name: n.Name, Node: n.Node, Vote: n.Vote, Zone: n.Zone})
			slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		})
		if chain, err = chain.Append(v.Succeed(v.OwnerLane(), next, false)); err != nil {
			t.Fatal(err)
		}
		if got := ReadinessOf(chain, ledgertest.Start()); got != c.want {
			t.Errorf("after one replacement in %+v: %v", c, got)
		}
	}
}
