//go:build slow

package relays

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
)

func named(name string, i int) p2p.Node {
	return p2p.Node{Certificate: ledger.NodeCertificate{Node: ledgertest.Key(fmt.Sprint(name, i)).Public()}}
}

// Twenty holders have two relays of their own each, and ten may be lost. In truth ten nodes may fail.
func TestManyRelaysGiveALowerBoundSoon(t *testing.T) {
	var m Map
	for i := range 20 {
		m = append(m, Dependent{named("holder", i), []p2p.Node{named("left", i), named("right", i)}})
	}
	calls := 0
	got := m.Withstands(func(n p2p.Node) ident.PublicKey { return n.Certificate.Node }, func(_ []ident.PublicKey, cut Map) int {
		calls++
		return max(10-len(cut), -1)
	})
	if got < 1 || got > 10 || calls > mostTried+1 {
		t.Errorf("%d may fail, after %d passes", got, calls)
	}
}

func TestNodeWithoutAProvedRelayIsCutOff(t *testing.T) {
	m := Map{{Node: named("holder", 0)}, {named("holder", 1), []p2p.Node{named("relay", 0)}}}
	if cut := m.CutOff(); len(cut) != 1 || !cut.Has(m[0].Certificate.Node) {
		t.Errorf("cut off: %v", cut)
	}
}
