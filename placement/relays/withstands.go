package relays

import (
	"fmt"
	"math"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// mostTried bounds the sets of parties that Withstands tries. Each may cost a pass through all segments.
const mostTried = 128

// Margin returns how many more parties may fail, whichever they are, after some have failed and some
// nodes are cut off; -1 if too little is left. It counts no relay.
type Margin func(failed []ident.PublicKey, cut Map) int

// Withstands returns a margin with the relays counted: how many parties may fail, whichever they are, or -1.
// Party names the party of a node, such as its operator. The result is exact, unless there are more than
// mostTried ways to cut nodes off; it is then a lower bound.
func (m Map) Withstands(party func(p2p.Node) ident.PublicKey, margin Margin) int {
	s := search{m: m, party: party, margin: margin, best: math.MaxInt, tried: map[string]bool{}}
	if s.try(nil) {
		return s.best
	}
	// Fewer failures than a node has relays cut no node off, and none is worse than losing all dependents.
	fewest := math.MaxInt
	for _, d := range m {
		if len(d.Through) > 0 {
			fewest = min(fewest, len(s.with(nil, d)))
		}
	}
	return min(s.best, max(fewest-1, margin(nil, m)))
}

// search goes through the unions of the dependents' relays. Any other failure cuts nothing more off, so
// the margin counts it rightly.
type search struct {
	m      Map
	party  func(p2p.Node) ident.PublicKey
	margin Margin
	best   int
	tried  map[string]bool
}

// try judges a set of failed parties and its unions with more, and reports false if it has given up.
func (s *search) try(failed []ident.PublicKey) bool {
	name := fmt.Sprint(failed)
	if s.tried[name] || len(failed) > s.best {
		return true
	}
	if s.tried[name] = true; len(s.tried) > mostTried {
		return false
	}
	left := s.m.Without(func(n p2p.Node) bool { return slices.Contains(failed, s.party(n)) })
	s.best = min(s.best, len(failed)+s.margin(failed, left.CutOff()))
	for _, d := range left {
		if !s.try(s.with(failed, d)) {
			return false
		}
	}
	return true
}

// with adds the parties of a node's relays to a sorted set.
func (s *search) with(failed []ident.PublicKey, d Dependent) []ident.PublicKey {
	more := slices.Clone(failed)
	for _, relay := range d.Through {
		more = append(more, s.party(relay))
	}
	slices.SortFunc(more, ident.PublicKey.Compare)
	return slices.Compact(more)
}
