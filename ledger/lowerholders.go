package ledger

import (
	"fmt"

	"holdfast/internal/ident"
)

// The rules about who may hold shards, and about how many members may lie. Who has the
// owner's key alone must not be able to hand a vault to operators of his choice.

// admitsStrangers counts the operators who may hold shards and might not under the base.
//
// SPEC: admits an operator, as member or holder, and then has more than max(f, 1) that the
// newer base does not admit
func admitsStrangers(base, prev, next Charter, most int) []string {
	strangers, added := 0, false
	for _, o := range next.holders() {
		if !base.Admits(o) {
			strangers++
			added = added || !prev.Admits(o)
		}
	}
	if !added || strangers <= most {
		return nil
	}
	return []string{fmt.Sprintf("%d more operators may hold shards (the limit is %d)", strangers, most)}
}

// roomForStrangers returns how many strangers may hold shards beside f liars. Not every code has room
// for f of each: the vault may have grown since. One is always allowed, to replace a member, and holds
// n-k shards at most.
//
// SPEC: The limit is lower, but at least 1, if they and f others could hold more than n-k shards under
// a code that the vault has had.
func (c Chain) roomForStrangers(next Charter) int {
	base := c.Base()
	most, seen := base.Away(), map[Code]bool{}
	for _, ch := range append(c.Since(c.ID()), next) {
		if code := ch.Coded(); !seen[ch.Code] {
			seen[ch.Code] = true
			each := max(c.Share(code), code.Share(next.Operators()), 1)
			most = min(most, (code.N-code.K)/each-base.Faults())
		}
	}
	return max(most, 1)
}

// dropsHolders counts the operators of the base who may hold shards no longer. Their shards move to
// the others, so whoever removes many chooses who has all data.
//
// SPEC: removes an operator, and then lacks more than max(f, 1) that the newer base admits
func dropsHolders(base, prev, next Charter) []string {
	gone, removed := 0, false
	for _, o := range base.holders() {
		if !next.Admits(o) {
			gone++
			removed = removed || prev.Admits(o)
		}
	}
	if !removed || gone <= base.Away() {
		return nil
	}
	return []string{fmt.Sprintf("%d operators may no longer hold shards (the limit is %d)", gone, base.Away())}
}

// holders returns the operators whose nodes may hold shards, each once.
func (c Charter) holders() []ident.PublicKey {
	var out []ident.PublicKey
	for _, m := range c.Members {
		out = append(out, m.Operator)
	}
	for _, o := range c.Admitted {
		if _, ok := c.Member(o); !ok {
			out = append(out, o)
		}
	}
	return out
}

// thins looks at all data that the vault may have, whatever charter it was coded under,
// and at the data to come.
//
// SPEC: lets one operator hold more shards of a segment
func (c Chain) thins(next Charter) []string {
	prev := c.Current()
	was, will := prev.Operators(), next.Operators()
	for _, s := range c.steps {
		if code := s.charter.Coded(); MostShards(code, will) > MostShards(code, was) {
			return []string{fmt.Sprintf("%d operators are left for segments of %d shards: one of them may hold %d", will, code.N, MostShards(code, will))}
		}
	}
	if code := next.Coded(); MostShards(code, will) > MostShards(prev.Coded(), was) {
		return []string{fmt.Sprintf("new segments have %d shards for %d operators: one of them may hold %d", code.N, will, MostShards(code, will))}
	}
	return nil
}

// SPEC: has a new or different roster
func changesRoster(prev, next Charter) []string {
	if next.Roster == prev.Roster {
		return nil
	}
	return []string{"the list of operators that may hold shards is replaced"}
}

// lowersFaults keeps a vault from being shrunk until one liar is enough.
//
// SPEC: has a lower f than both the newer base and the predecessor
func lowersFaults(base, prev, next Charter) []string {
	if f := next.Faults(); f >= base.Faults() || f >= prev.Faults() {
		return nil
	}
	return []string{fmt.Sprintf("the members tolerate %d dishonest members instead of %d", next.Faults(), prev.Faults())}
}
