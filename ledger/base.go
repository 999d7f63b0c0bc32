package ledger

import (
	"slices"

	"holdfast/internal/ident"
)

// base is a charter from which the owner's changes are counted, with what the owner's key alone has done since.
// A step of the members is made in the base too, so that it neither uses up the owner's allowance nor renews it.
type base struct {
	charter Charter

	members   []Member          // of charter, whom the owner has never unseated
	holders   []ident.PublicKey // of charter, whom the owner has never removed
	strangers []ident.PublicKey // operators whom the owner has given a vote, and no quorum has admitted
	declined  []ident.PublicKey // operators whose refusal counts as a removal
}

func newBase(c Charter) *base {
	return &base{charter: c, members: c.Members, holders: c.Holders()}
}

// after returns the base once a successor that does not move it is in force.
func (b base) after(prev, next Charter) *base {
	if next.ByMembers() {
		b.edit(next.Mandate.Step, next)
	} else {
		b.count(prev, next)
	}
	return &b
}

// withReturned returns the base as if the members that a charter seats had never left.
//
// SPEC: Lowering does not count a member that the owner has brought back, so a step removes that one from its base too.
func (b base) withReturned(in Charter) base {
	b.members = slices.DeleteFunc(slices.Clone(b.charter.Members), func(m Member) bool { return !in.seats(m) })
	return b
}

// count notes what the owner has changed.
func (b *base) count(prev, next Charter) {
	b.members = slices.DeleteFunc(slices.Clone(b.members), func(m Member) bool { return !next.seats(m) })
	b.holders = slices.DeleteFunc(slices.Clone(b.holders), func(o ident.PublicKey) bool { return !next.Admits(o) })
	for _, m := range next.Members {
		if _, known := b.charter.Member(m.Operator); !known {
			b.strangers = listWith(b.strangers, m.Operator, itself)
		}
	}
	b.declined = slices.DeleteFunc(slices.Concat(b.declined, newlyDeclined(prev, next)), func(o ident.PublicKey) bool { return !next.Declines(o) })
}

// edit makes a step of the members in the base. What the owner has removed stays counted.
//
// SPEC: A step adds or removes the same operator in both bases, which keep their f.
func (b *base) edit(s Step, next Charter) {
	b.charter.tolerates = b.charter.Faults() + 1
	b.charter.Admitted = b.charter.Holders()
	b.unseat(s.Out)
	if s.Kind == StepExpel && listed(b.holders, s.Out) {
		b.holders = listWithout(b.holders, s.Out, itself)
		b.charter.Admitted = listWithout(b.charter.Admitted, s.Out, itself)
	}
	for _, server := range s.Servers {
		b.join(server.Operator, next)
	}
	if !s.In.IsZero() {
		b.join(s.In, next)
	}
}

func (b *base) unseat(operator ident.PublicKey) {
	if _, stayed := positionOf(b.members, operator, Member.operator); stayed {
		b.members = listWithout(b.members, operator, Member.operator)
		b.charter.Members = listWithout(b.charter.Members, operator, Member.operator)
	}
}

// join gives an operator that a quorum has admitted its place in next.
func (b *base) join(operator ident.PublicKey, next Charter) {
	if !b.charter.Admits(operator) {
		b.holders = listWith(b.holders, operator, itself)
		b.charter.Admitted = listWith(b.charter.Admitted, operator, itself)
	}
	b.strangers = listWithout(b.strangers, operator, itself)
	m, votes := next.Member(operator)
	if !votes {
		return
	}
	_, known := b.charter.Member(operator)
	_, stayed := positionOf(b.members, operator, Member.operator)
	if stayed || !known {
		b.members = listWith(b.members, m, Member.operator)
	}
	b.charter.Members = listWith(b.charter.Members, m, Member.operator)
}

// Base returns the charter from which Waiting counts operators that were replaced or added, with the
// members' steps since.
//
// SPEC: The newer base is the first charter, or the last that waited for guardians,
// appointed the first guardians, or matched the first row without waiting.
func (c Chain) Base() Charter { return c.last().base.charter }

// InBase reports whether a member is one of the newer base. Any other has its vote from the owner's key alone.
func (c Chain) InBase(m Member) bool { return c.Base().seats(m) }

// marked returns the charter from which CheckSuccession counts replaced members: the
// first, or the last whose succession says waited.
func (c Chain) marked() Charter { return c.last().marked.charter }
