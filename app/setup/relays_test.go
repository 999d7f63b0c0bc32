//go:build slow

package setup

import (
	"fmt"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/placement/relays"
)

func TestMarginsCountRelays(t *testing.T) {
	for name, c := range map[string]struct {
		operators int
		through   map[int][]int
		down      int
		relay     string
		carried   int
	}{
		"no relay":                    {operators: 5, down: 1},
		"one relay for four":          {5, map[int][]int{1: {0}, 2: {0}, 3: {0}, 4: {0}}, 0, "shop-0", 4},
		"one relay for one":           {5, map[int][]int{4: {0}}, 0, "shop-0", 1},
		"two relays for each":         {operators: 5, through: map[int][]int{2: {0, 1}, 3: {0, 1}, 4: {0, 1}}, down: 1},
		"two relays among seven":      {operators: 7, through: map[int][]int{2: {0, 1}, 3: {0, 1}, 4: {0, 1}}, down: 1},
		"a relay that was not proved": {operators: 5, through: map[int][]int{4: nil}},
	} {
		var o Offer
		for i := range c.operators {
			var n p2p.Node
			n.Certificate.Name = fmt.Sprint("shop-", i)
			n.Certificate.Operator = ledgertest.Key(n.Certificate.Name).Public()
			n.Certificate.Node = ledgertest.Key(fmt.Sprint("node-", i)).Public()
			o.Operators, o.reach.up = append(o.Operators, Operator{Key: n.Certificate.Operator}), append(o.reach.up, n)
		}
		for i, through := range c.through {
			d := relays.Dependent{Node: o.reach.up[i]}
			for _, relay := range through {
				d.Through = append(d.Through, o.reach.up[relay])
			}
			o.reach.relayed = append(o.reach.relayed, d)
		}
		want := MarginsOf(c.operators)
		want.Down = c.down
		if got, relay := o.Margins(o.Operators); got != want || relay != (OnlyRelay{c.relay, c.carried}) {
			t.Errorf("%s: %+v and %+v, want %+v", name, got, relay, want)
		}
	}
}
