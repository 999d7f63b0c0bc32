package audit

import (
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// Five of 40 operators exaggerate their space. One of them certifies the nodes of 19 honest ones,
// which leaves the median as it is, and claims 40 shards for each.
func TestClaimsForANodeCostItNoStanding(t *testing.T) {
	t.Parallel()
	const operators, liars, victims, claims = 40, 5, 19, 40
	w := newWorld(t, operators, 1, 400, 1<<20)
	w.vault.Members, w.members[0].auditor.Inventory = 4, DefaultEvery
	w.pass(6 * time.Hour)
	m, first := w.vault.Map, operators-liars
	for i, victim := range w.holders[1 : 1+victims] {
		claimed := m.Holder(custody.Holder{Node: victim.key.Public(), Operator: key("operator", first).Public()})
		liar := w.holders[first+i%liars]
		for _, s := range liar.any(claims) {
			liar.lose(s)
			m.Move(s.Segment, s.Index, claimed)
		}
	}
	w.round()
	var nodes []placement.Candidate
	for i, h := range w.holders {
		c := placement.Candidate{Node: h.key.Public(), Operator: key("operator", i).Public(), Space: 1 << 40, Weight: w.of(w.members[0], h).Weight}
		if i >= first {
			c.Space = 1 << 60
		}
		nodes = append(nodes, c)
	}
	nodes[0].Weight = placement.Full // the auditor does not vet itself
	for _, victim := range w.holders[1 : 1+victims] {
		if found := len(w.members[0].missing(w, victim)); found != claims {
			t.Fatalf("%d of %d claimed shards are found missing", found, claims)
		}
	}
	if lost := inPowerOf(t, placement.Bound(nodes), first); lost > 50 {
		t.Errorf("the liars can destroy %d of 1,000 new segments; a victim has the weight %d", lost, nodes[1].Weight)
	}
}

// inPowerOf counts of how many of 1,000 new segments the nodes from first on get more than n-k shards.
func inPowerOf(t *testing.T, nodes []placement.Candidate, first int) (segments int) {
	code := erasure.Code{K: 4, N: 8}
	for s := range 1000 {
		placed, err := placement.Choose([32]byte{}, s, code, nodes)
		must(t, err)
		if len(slices.DeleteFunc(placed, func(i int) bool { return i < first })) > code.N-code.K {
			segments++
		}
	}
	return segments
}
