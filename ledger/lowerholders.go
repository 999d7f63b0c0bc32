package ledger

import (
	"fmt"

	"holdfast/erasure"
)

// The rules about who may hold shards, and about how many members may lie. Who has the
// owner's key alone must not be able to hand a vault to operators of his choice.

// admitsStrangers counts the operators who may hold shards and might not under the base.
//
// SPEC: admits an operator, as member or holder, and then has more than max(f, 1) that the
// newer base does not admit
func admitsStrangers(base, prev, next Charter, most int) []string {
	strangers, added := 0, false
	for _, o := range next.Holders() {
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

// dropsHolders counts the operators of the base who have been removed since. Their shards move to
// the others and do not return with them, so whoever removes many, even in turn, chooses who has all data.
//
// SPEC: removes an operator, and more than max(f, 1) that the newer base admits have then been
// removed, even if admitted again
func (c Chain) dropsHolders(next Charter) []string {
	base, prev := c.Base(), c.Current()
	gone, back, removed := 0, 0, false
	for _, o := range base.Holders() {
		if !next.Admits(o) {
			gone++
			removed = removed || prev.Admits(o)
		} else if c.wasRemoved(o) {
			back++
		}
	}
	// SPEC: An operator that is newly declined counts as removed.
	for _, o := range c.last().base.after(prev, next).declined {
		stayed := next.Admits(o) && !c.wasRemoved(o)
		if stayed || !base.Admits(o) {
			gone++
			removed = removed || !prev.Declines(o)
		}
	}
	switch {
	case !removed || gone+back <= base.Away():
		return nil
	case back > 0:
		return []string{fmt.Sprintf("%d operators are removed, counting %d admitted again (the limit is %d)", gone+back, back, base.Away())}
	}
	return []string{fmt.Sprintf("%d operators may no longer hold shards (the limit is %d)", gone, base.Away())}
}

// thins looks at all data that the vault may have, whatever charter it was coded under,
// and at the data to come.
//
// SPEC: lets one operator hold more shards of a segment
func (c Chain) thins(next Charter) []string {
	prev := c.Current()
	was, will := prev.Operators(), next.Operators()
	// A commit may give an operator MostShards, and repair gives it an even share. Neither may rise.
	more := func(before, after erasure.Code) (int, bool) {
		if most := MostShards(after, will); most > MostShards(before, was) {
			return most, true
		}
		share := after.Share(will)
		return share, share > before.Share(was) && share > c.Share(before)
	}
	for _, s := range c.steps {
		code := s.charter.Coded()
		if n, ok := more(code, code); ok {
			return []string{fmt.Sprintf("%d operators are left for segments of %d shards: one of them may hold %d", will, code.N, n)}
		}
	}
	if n, ok := more(prev.Coded(), next.Coded()); ok {
		return []string{fmt.Sprintf("new segments have %d shards for %d operators: one of them may hold %d", next.Code.N, will, n)}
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
