package network

import (
	"slices"

	"holdfast/internal/ident"
)

// Round says of each node that was asked for its records whether they were merged. A node counts
// itself as one that has answered.
type Round map[ident.PublicKey]bool

// Majority is how many votes remove a participant: more than half of the current operators.
func (l *List) Majority() int { return len(l.Operators())/2 + 1 }

// Settle makes those removals final that have a majority, or returns l itself.
//
// SPEC: A machine makes a removal final only after a round in which it has asked all current operators
// and merged the records of more than half, and only if more than half of them vote for it.
func (l *List) Settle(round Round) *List {
	for {
		l = l.keepListed()
		if !l.informedBy(round) {
			return l
		}
		i := l.outvoted()
		if i < 0 {
			return l
		}
		l = l.Adopt(l.removalOf(l.participants[i]))
	}
}

// Unsettled reports whether a removal has a majority and is not final yet.
func (l *List) Unsettled() bool { return l.outvoted() >= 0 }

// outvoted returns the index of the first participant whose removal is unsettled, or -1.
func (l *List) outvoted() int {
	majority := l.Majority()
	return slices.IndexFunc(l.participants, func(p *Participant) bool {
		_, final := l.removed[p.Key]
		return !final && len(p.Against) >= majority
	})
}

func (l *List) informedBy(round Round) bool {
	heard := 0
	for _, p := range l.Operators() {
		answered := false
		for _, node := range p.Nodes {
			merged, asked := round[node]
			if !asked {
				return false
			}
			answered = answered || merged
		}
		if answered {
			heard++
		}
	}
	return heard >= l.Majority()
}

// removalOf keeps the admissions that any current voter lists.
func (l *List) removalOf(p *Participant) Removal {
	r := Removal{Participant: p.Key}
	for _, voter := range p.Against {
		r.Keep = append(r.Keep, l.slots[slot{kind: kindVote, by: voter, subject: p.Key}].keep...)
	}
	return r
}

// keepListed takes up what votes list that came after a removal was final, so that machines which
// have seen different majorities keep the same admissions.
func (l *List) keepListed() *List {
	var all []Removal
	for key := range l.removed {
		all = append(all, l.removalOf(l.byKey[key]))
	}
	return l.Adopt(all...)
}

// Adopt makes removals final without counting votes, or returns l itself if they are. An admission
// that is kept stays kept.
func (l *List) Adopt(removals ...Removal) *List {
	next := l
	for _, r := range removals {
		before, final := next.removed[r.Participant]
		listed := map[ident.CID]bool{}
		for _, id := range slices.Concat(before, r.Keep) {
			listed[id] = true
		}
		keep := slices.DeleteFunc(l.signedBy(r.Participant), func(id ident.CID) bool { return !listed[id] })
		if l.byKey[r.Participant] == nil || final && len(keep) == len(before) {
			continue
		}
		if next == l {
			next = l.clone()
		}
		next.removed[r.Participant] = keep
	}
	return next.judgedIfNot(l)
}

// signedBy names the admissions that an operator has signed.
func (l *List) signedBy(operator ident.PublicKey) (out []ident.CID) {
	for _, r := range l.admissions[operator] {
		out = append(out, r.id)
	}
	return out
}
