package ledger

import (
	"fmt"

	"holdfast/internal/ident"
)

// The rules about who may hold shards, and about how many members may lie. Who has the
// owner's key alone must not be able to hand a vault to operators of his choice.

// admitsStrangers counts the operators who may hold shards and might not under the base.
// A code leaves room for f liars and for as many strangers: n-k is at least f + max(f, 1).
//
// SPEC: admits an operator, as member or holder, and then has more than max(f, 1) that the
// newer base does not admit
func admitsStrangers(base, prev, next Charter) []string {
	strangers, added := 0, false
	for _, o := range next.holders() {
		if !base.Admits(o) {
			strangers++
			added = added || !prev.Admits(o)
		}
	}
	if !added || strangers <= base.Away() {
		return nil
	}
	return []string{fmt.Sprintf("%d more operators may hold shards (the limit is %d)", strangers, base.Away())}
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
