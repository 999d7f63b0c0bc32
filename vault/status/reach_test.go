//go:build slow

package status

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/placement/relays"
)

// street is a random network in which some nodes depend on relays. Not every relay holds shards.
type street struct {
	nodes    []p2p.Node
	operator []int   // of each node
	through  [][]int // the relays of each node; nil for one that is dialled directly
	segments []custody.Segment
	m        *custody.Map
	relayed  relays.Map
}

func newStreet(r *rand.Rand, keys []ident.PublicKey) street {
	s, n := street{m: custody.New()}, 4+r.IntN(len(keys)-3)
	open := 1 + r.IntN(n-1)
	for i := range n {
		s.operator = append(s.operator, max(i-r.IntN(5)/4, 0))
		s.nodes = append(s.nodes, p2p.Node{Certificate: ledger.NodeCertificate{Node: keys[i], Operator: keys[s.operator[i]]}})
		s.through = append(s.through, nil)
		if i < open {
			continue
		}
		d := relays.Dependent{Node: s.nodes[i]}
		s.through[i] = r.Perm(open)[:min(1+r.IntN(2), open)]
		for _, relay := range s.through[i] {
			d.Through = append(d.Through, s.nodes[relay])
		}
		s.relayed = append(s.relayed, d)
	}
	holding := r.Perm(n)[:4+r.IntN(n-3)]
	for _, i := range holding {
		s.m.Holder(holderOf(s.nodes[i]))
	}
	for i := range 1 + r.IntN(3) {
		code := erasure.Code{K: 1 + r.IntN(2), N: 4 + r.IntN(len(holding)-3)}
		segment := custody.Segment{CID: ident.SumDagCBOR(fmt.Append(nil, i)), Code: code, RowSize: 1, Held: r.Perm(len(holding))[:code.N]}
		s.m.Add(segment)
		segment.Held = slices.Clone(segment.Held)
		for j, h := range segment.Held {
			segment.Held[j] = holding[h]
		}
		s.segments = append(s.segments, segment)
	}
	return s
}

// withstands tries every set of parties, besides one node that is gone already.
func (s street) withstands(party func(node int) int, gone int) int {
	least := len(s.nodes)
	for set := range uint(1) << len(s.nodes) {
		up := func(node int) bool { return node != gone && set>>party(node)&1 == 0 }
		for _, segment := range s.segments {
			left := 0
			for _, node := range segment.Held {
				if up(node) && (s.through[node] == nil || slices.ContainsFunc(s.through[node], up)) {
					left++
				}
			}
			if left < segment.Code.K {
				least = min(least, bits.OnesCount(set)-1)
			}
		}
	}
	return least
}

func TestMarginWithRelaysIsThatOfBruteForce(t *testing.T) {
	r, lowered := rand.New(rand.NewPCG(seeded.Seed(t), 0)), 0
	var keys []ident.PublicKey
	for i := range 9 {
		keys = append(keys, ledgertest.Key(fmt.Sprint("node ", i)).Public())
	}
	for run := range 400 {
		s := newStreet(r, keys)
		gone, loss, left := r.IntN(3*len(s.nodes)), s.m.Loss(), s.relayed
		if gone < len(s.nodes) {
			loss.Node(keys[gone])
			left = left.Without(func(n p2p.Node) bool { return nodeOf(n) == keys[gone] })
		}
		operators, nodes := inReach(s.m, loss, left)
		wantOperators, wantNodes := s.withstands(func(i int) int { return s.operator[i] }, gone), s.withstands(func(i int) int { return i }, gone)
		if operators != wantOperators || nodes != wantNodes {
			t.Fatalf("run %d: %d operators and %d nodes may fail, in truth %d and %d", run, operators, nodes, wantOperators, wantNodes)
		}
		if operators < s.m.Withstands(loss) {
			lowered++
		}
	}
	if lowered == 0 {
		t.Error("no run depends on a relay")
	}
}

func TestCutOffIsNeitherSafeNorLost(t *testing.T) {
	proven := Findings{Segments: 1, Shards: 4, Margin: true, Accepts: true, Freshness: ledger.FreshProven, CutOff: 1}
	if v := proven.Verdict(); v != VerdictCutOff || v.Safe() {
		t.Errorf("segments that are cut off: %s", v)
	}
	if proven.Lost = 1; proven.Verdict() != VerdictLost {
		t.Errorf("lost and cut off: %s", proven.Verdict())
	}
}
