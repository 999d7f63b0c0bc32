package findings

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/node/volume"
)

// Informed reports whether this member has lately caught up with the moves of the others. If not,
// what it finds lost may have a new holder.
type Informed func(p *volume.Stores, vault ident.CID) (Contact, bool)

// Contact is since when a member has kept up with the moves of others.
type Contact struct {
	Unbroken time.Time // without a restart or an outage
	Steady   time.Time // without an outage longer than the grace
}

// turnsFor bounds for how long a shard counts as lost. While this member was away, it may have got
// a holder of which too few honest members are left to tell. The short turns of an endangered
// segment need no allowance for machines that are off at night.
//
// SPEC: Turns start again after a member's outage
func (c Contact) turnsFor(now time.Time, danger bool) time.Duration {
	if danger {
		return now.Sub(c.Unbroken)
	}
	return now.Sub(c.Steady)
}

// uninformed is the member.Left of a member that may have missed moves: it is nobody's turn, and any
// holder may have lost its shard, so that none may sign for it again.
func uninformed(s custody.Segment, by ident.PublicKey) (rows []int) {
	if by.IsZero() {
		for row := range s.Held {
			rows = append(rows, row)
		}
	}
	return rows
}
