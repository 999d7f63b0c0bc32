//go:build slow

package upkeep

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
)

func TestWhatCountsAsAReturn(t *testing.T) {
	var r returns
	n, silent := p2p.Node{Certificate: ledgertest.NewMember("a").Describe(), Space: 1, Run: 1}, false
	for _, c := range []struct {
		name   string
		happen func()
		want   int
	}{
		{"only a record", func() {}, 0},
		{"a first hello", func() { n.Seen = time.Now() }, 1},
		{"nothing", func() {}, 0},
		{"a restart", func() { n.Run++ }, 1},
		{"a full disk", func() { n.Space = 0 }, 0},
		{"room again", func() { n.Space = 1 }, 1},
		{"an announced absence", func() { n.State = p2p.Away }, 0},
		{"its end", func() { n.State = p2p.Serving }, 1},
		{"a hello after a missed audit", func() { silent = true }, 1},
	} {
		c.happen()
		if back := r.among([]p2p.Node{n}, func(p2p.Node) bool { return silent }); len(back) != c.want {
			t.Errorf("%s: %d returns", c.name, len(back))
		}
	}
}

func TestFlappingNodeCausesNoStorm(t *testing.T) {
	var r returns
	nodes := []p2p.Node{
		{Certificate: ledgertest.NewMember("flapping").Describe(), Space: 1, Seen: time.Now()},
		{Certificate: ledgertest.NewMember("steady").Describe(), Space: 1, Seen: time.Now()},
	}
	restart := func(i int) bool {
		nodes[i].Run++
		return r.lookIsDue(len(r.among(nodes, func(p2p.Node) bool { return false })) > 0)
	}
	looks := 0
	for range 1000 {
		if restart(0) {
			looks++
		}
	}
	if looks != mostEvents+4 {
		t.Errorf("%d looks", looks)
	}
	if !restart(1) {
		t.Error("one operator has used up the returns of another")
	}
	r.newRound()
	r.ticks = 0
	if !restart(0) {
		t.Error("a round does not renew the limit")
	}
}

func TestReturnEndsOnlyItsOwnQuickPause(t *testing.T) {
	vault, now := ident.SumDagCBOR(nil), time.Now()
	back, other := ledgertest.NewMember("back").Describe(), ledgertest.NewMember("other").Describe()
	for _, slow := range []bool{false, true} {
		w := NewSteward(StewardConfig{Rules: RepairRules{After: 24 * time.Hour}, Now: func() time.Time { return now }})
		for _, c := range []ledger.NodeCertificate{back, other} {
			w.targetBackoff[target{vault, c.Node}] = now.Add(retryMax)
			w.operatorPause[operatorIn{vault, c.Operator}] = operatorPause{since: now, length: retryMax}
		}
		if slow {
			w.queue(vault).failedSlowly = now
		}
		paused := func(c ledger.NodeCertificate) bool {
			return w.targetBackedOff(target{vault, c.Node}) || w.operatorPaused(operatorIn{vault, c.Operator})
		}
		w.retryWith(vault, []ledger.NodeCertificate{back})
		if paused(back) != slow || !paused(other) {
			t.Errorf("slow %v: after a return, paused are %v and %v", slow, paused(back), paused(other))
		}
		w.retryAll(vault)
		if paused(other) != slow {
			t.Errorf("slow %v: after a request, paused is %v", slow, paused(other))
		}
	}
}
