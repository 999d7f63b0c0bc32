package custody

import (
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule by which a later receipt may take a shard from its holder.
//
// SPEC: an admitted holder that stayed available and does not drain keeps its copy, whatever
// others sign.

// MayTake reports whether an operator's later receipt for a shard may count, when it is
// first seen: the shard is among those that he may take over, even if another of his nodes holds
// it, and he would hold no more than most of the segment. Free lists the shards that nobody
// holds, that were lost by their holders, or whose holders leave, in the eyes of who asks, as far
// as it is this operator's turn to take them.
func (m *Map) MayTake(held []int, index int, operator ident.PublicKey, most int, free []int) bool {
	if index < 0 || index >= len(held) {
		return false
	}
	return slices.Contains(free, index) && m.room(held, index, operator, most)
}
