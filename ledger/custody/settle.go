package custody

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
)

// Claim is a later receipt for one shard of a segment.
type Claim struct {
	Index   int
	Holder  int       // who has signed it, by number
	Time    int64     // ms, the receipt's
	Receipt ident.CID // its name
}

// Settle finds out who holds the shards of a segment: held says who did after its commit,
// and becomes what the claims make of it. It returns, for each shard, which of the claims
// counts, now sorted, or -1. Of an operator's claims for one shard the last is taken. Most is
// how many shards an operator may hold: by claims he gets no more than that, but for those
// that the commit gave him. Which claims may be there at all is MayTake's rule.
//
// SPEC: Each shard goes to its newest placement. While an operator has more than s shards of
// the segment, its newest placement is discarded.
//
// What an operator held once, and others hold now, so never counts against him, and a claim
// that is signed anew changes nothing for others. All who know the same claims come to the
// same end, whatever the order in which they heard of them.
func (m *Map) Settle(held []int, claims []Claim, most int) []int {
	slices.SortFunc(claims, func(a, b Claim) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), a.Receipt.Compare(b.Receipt), cmp.Compare(a.Index, b.Index))
	})
	s := settling{m, slices.Clone(held), held, claims, slices.Repeat([]int{-1}, len(held))}
	for i, c := range claims {
		if s.exists(c) {
			held[c.Index], s.by[c.Index] = c.Holder, i
		}
	}
	for _, holder := range held {
		for row := s.above(holder, most); row >= 0; row = s.above(holder, most) {
			held[row] = Nowhere
		}
	}
	if slices.Contains(held, Nowhere) {
		s.fallBack(most)
	}
	return s.by
}

// settling is the work of one Settle.
type settling struct {
	*Map
	body   []int // who held the shards after the commit
	held   []int
	claims []Claim
	by     []int // the claim that a shard is at, or -1
}

func (s *settling) exists(c Claim) bool { return c.Index >= 0 && c.Index < len(s.held) }

// fallBack finds holders for the shards whose newest claim does not count. They displace nothing: an
// operator can have its own claim discarded, and an earlier holder may have taken over another shard since.
// That one would fall back in turn, until all are with those who lost them.
//
// SPEC: Such shards then fall back to earlier placements, newest first, and last to the body, but only
// where that discards no other; otherwise they have no holder.
func (s *settling) fallBack(most int) {
	try := func(row, holder, claim int) {
		if s.held[row] != Nowhere {
			return
		}
		if s.held[row], s.by[row] = holder, claim; s.above(holder, most) >= 0 {
			s.held[row], s.by[row] = Nowhere, -1
		}
	}
	last := s.last(s.claims)
	for i, c := range slices.Backward(s.claims) {
		if s.exists(c) && c.Holder != Nowhere && last[s.claimed(c)] == i {
			try(c.Index, c.Holder, i)
		}
	}
	for row, holder := range s.body {
		try(row, holder, -1)
	}
}

// above returns the shard that a holder's operator has by his newest claim, if he has more
// than most, or -1. What the commit gave him is not among them.
func (s *settling) above(holder, most int) (newest int) {
	newest = -1
	if holder == Nowhere {
		return newest
	}
	n, operator := 0, s.holders[holder].Operator
	for row, h := range s.held {
		if h == Nowhere || s.holders[h].Operator != operator {
			continue
		}
		n++
		own := s.body[row] != Nowhere && s.holders[s.body[row]].Operator == operator
		if !own && (newest < 0 || s.by[row] > s.by[newest]) {
			newest = row
		}
	}
	if n <= most {
		return -1
	}
	return newest
}

// claimed is a shard that an operator claims.
type claimed struct {
	index    int
	operator ident.PublicKey
}

func (m *Map) claimed(c Claim) claimed { return claimed{c.Index, m.holders[c.Holder].Operator} }

// last returns the last claim of each operator for each shard.
func (m *Map) last(claims []Claim) map[claimed]int {
	last := make(map[claimed]int, len(claims))
	for i, c := range claims {
		if c.Holder != Nowhere {
			last[m.claimed(c)] = i
		}
	}
	return last
}

// room reports whether an operator may hold a shard besides what he holds. One that is his
// already may go to another of his nodes.
func (m *Map) room(held []int, index int, operator ident.PublicKey, most int) bool {
	n := 0
	for i, h := range held {
		switch {
		case h == Nowhere || m.holders[h].Operator != operator:
		case i == index:
			return true
		default:
			n++
		}
	}
	return n < most
}
