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
// the segment, its newest placement is discarded, and that shard falls back to the previous
// one or to the body.
//
// What an operator held once, and others hold now, so never counts against him, and a claim
// that is signed anew changes nothing for others. All who know the same claims come to the
// same end, whatever the order in which they heard of them.
func (m *Map) Settle(held []int, claims []Claim, most int) []int {
	slices.SortFunc(claims, func(a, b Claim) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), a.Receipt.Compare(b.Receipt), cmp.Compare(a.Index, b.Index))
	})
	s := settling{m, slices.Clone(held), held, claims, m.last(claims), slices.Repeat([]int{len(claims)}, len(held))}
	for i := range held {
		held[i] = Nowhere
	}
	for i := range held {
		for row := i; row >= 0; {
			s.pass(row)
			row = s.above(held[row], most)
		}
	}
	return s.by
}

// settling is the work of one Settle. It is a stable matching: a shard asks its claims, the
// newest first, and an operator keeps the oldest of those that ask him.
type settling struct {
	*Map
	body   []int // who held the shards after the commit
	held   []int
	claims []Claim
	last   map[claimed]int
	by     []int // the claim that a shard is at; as many as there are: it has asked none
}

// pass gives a shard to its next older claim, or to its holder after the commit.
func (s *settling) pass(row int) {
	for s.by[row]--; s.by[row] >= 0; s.by[row]-- {
		c := s.claims[s.by[row]]
		if c.Index == row && c.Holder != Nowhere && s.last[s.claimed(c)] == s.by[row] {
			s.held[row] = c.Holder
			return
		}
	}
	s.held[row] = s.body[row]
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
