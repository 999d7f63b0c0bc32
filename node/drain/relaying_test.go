//go:build slow

package drain

import (
	"context"
	"os"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/p2p"
	"holdfast/placement/relays"
)

func behind(node ident.PublicKey, through ...p2p.Node) relays.Dependent {
	return relays.Dependent{Node: p2p.Node{Certificate: ledger.NodeCertificate{Node: node, Operator: node, Name: "shop"}}, Through: through}
}

// A node that is cut off counts as stopped, also for segments of which the relay holds nothing.
func TestCanStopCountsNodesBehindThisRelay(t *testing.T) {
	t.Parallel()
	w := newStopWorld(t, []int{1, 2, 3, 4, 5, 6})
	w.view.cut = relays.Map{behind(w.node(1))}
	if got := w.view.judge(); got.Why != "" || got.Up != 5 || got.Worst != 5 {
		t.Errorf("one is cut off: %+v", got)
	}
	w.view.cut = append(w.view.cut, behind(w.node(2)))
	if got := w.view.judge(); got.Short != 1 || got.Up != 4 {
		t.Errorf("two are cut off: %+v", got)
	}
}

func TestCanStopRefusesForVaultsThatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	shop := ledgertest.Key("shop").Public()
	for _, judged := range []bool{false, true} {
		r := StopReport{Can: true}
		r.addRelaying(relays.Map{behind(shop)}, nil, map[ident.PublicKey]bool{shop: judged})
		if r.Can != judged || !slices.Equal(r.CutsOff, []string{"shop"}) {
			t.Errorf("judged %v: %+v", judged, r)
		}
	}
}

func TestOnlyRelayCannotStopWhileItsVolumeIsPaused(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, os.Rename(b.Dir(), b.Dir()+".away"))
	nodetest.Until(t, "a pause", func() bool {
		_ = b.Volume.Watch(t.Context()) // it reports the missing volume
		return b.Volume.Paused() != nil
	})
	s := checker(t, b, b.Vault.Members, nil)
	me := p2p.Node{Certificate: ledger.NodeCertificate{Node: s.Node}}
	for can, m := range map[bool]relays.Map{true: nil, false: {behind(ledgertest.Key("shop").Public(), me)}} {
		s.Relaying = func(context.Context) (relays.Map, []p2p.Node) { return m, nil }
		if got, err := s.Check(t.Context()); err != nil || got.Can != can || len(got.CutsOff) != len(m) {
			t.Errorf("%d nodes behind it: %+v, %v", len(m), got, err)
		}
	}
}

func TestRelayLeavesNoNodeStranded(t *testing.T) {
	t.Parallel()
	relay := func(name string, state p2p.State) p2p.Node {
		return p2p.Node{Certificate: ledger.NodeCertificate{Node: ledgertest.Key(name).Public()}, Relay: true, State: state}
	}
	me, stays, leaves := relay("me", p2p.Draining), relay("stays", p2p.Serving), relay("leaves", p2p.Draining)
	for name, c := range map[string]struct {
		through, offers []p2p.Node
		left            bool
	}{
		"the only relay":             {[]p2p.Node{me}, nil, false},
		"an offer that is not taken": {[]p2p.Node{me}, []p2p.Node{stays}, false},
		"a second relay":             {[]p2p.Node{me, stays}, []p2p.Node{stays}, true},
		"both leave":                 {[]p2p.Node{me, leaves}, nil, false},
		"both leave, a third offers": {[]p2p.Node{me, leaves}, []p2p.Node{stays}, true},
	} {
		s := Status{Done: true, CutsOff: strandedBy(me.Certificate.Node, relays.Map{behind(ledgertest.Key("shop").Public(), c.through...)}, c.offers)}
		if s.Left() != c.left {
			t.Errorf("%s: %+v", name, s)
		}
	}
}
