package ledger

import (
	"slices"

	"holdfast/internal/ident"
)

// RescueQuorum returns how many of n members have to vote for a rescue: a successor that
// is decided without the n-q+1 members that have lost their votes. Each final entry is
// known to one of them at least, and two rescues share an honest voter, whoever of the f
// liars has claimed a loss.
//
// SPEC: t = max(n-q+1, ⌈(q+f)/2⌉)
func RescueQuorum(n int) int { return max(Unhidden(n), (Quorum(n)+Faults(n)+1)/2) }

// RescueProven is Proven for a rescue: so many of the members that it leaves their votes
// include an honest one of each of its quorums.
func RescueProven(n int) int { return n - Unhidden(n) - RescueQuorum(n) + 1 + Faults(n) }

// Electorate returns c as it counts for an entry: c itself, or for a rescue c without the
// members that have lost their votes, and with the smaller quorum of the others. That
// they are lost is proved by the entry's body, to those who vote.
func (c Charter) Electorate(e Entry) Charter {
	if e.Kind != KindRescue {
		return c
	}
	return c.entire().without(e.Lost)
}

func (c Charter) without(lost []ident.PublicKey) Charter {
	c.whole, c.quorum = c.Members, RescueQuorum(len(c.Members))
	c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m Member) bool { return slices.Contains(lost, m.Operator) })
	return c
}

// entire is the inverse of Electorate.
func (c Charter) entire() Charter {
	if c.whole != nil {
		c.Members, c.whole, c.quorum, c.lost = c.whole, nil, 0, Seats{}
	}
	return c
}

// Needing returns c with another quorum, if that is larger.
func (c Charter) Needing(quorum int) Charter {
	c.quorum = max(c.Quorum(), quorum)
	return c
}
