package repair

import (
	"cmp"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of which segment a steward takes next. In a long repair every member's turn comes
// for every segment, so only this order keeps them from all rebuilding the same one.

// part says whose work a segment is, as one steward sees it. The zero value is that steward's own.
type part struct {
	behind time.Duration // how long it leaves the segment to others
	shared bool          // another steward begins no later than this one
}

// partOf returns the part of the plan's steward that a concern belongs to.
//
// SPEC: A member whose operator has lost the shard always works in descending order, since the others do not wait for it.
func (p *planner) partOf(c concern) part {
	if p.Me.IsZero() || c.handover != nil {
		return part{}
	}
	behind, _ := p.wait(c)
	return part{behind: behind, shared: behind > 0 || p.lostBy(c, p.Me)}
}

// priority is all that the order of a steward's work depends on.
type priority struct {
	life    time.Duration
	move    bool
	part    part
	segment ident.CID
}

// compare puts the most endangered segment first. Lives of different codes that are equal but for rounding count as equal.
//
// SPEC: A member first takes the segments for which it is the first steward, in ascending order of their CIDs.
// ... It then takes those for which it is second, and so on, in descending order.
func (a priority) compare(b priority) int {
	bySegment := a.segment.Compare(b.segment)
	if a.part.shared {
		bySegment = -bySegment
	}
	return cmp.Or(
		cmp.Compare(a.life/time.Second, b.life/time.Second),
		falseFirst(a.move, b.move),
		cmp.Compare(a.part.behind, b.part.behind),
		falseFirst(a.part.shared, b.part.shared),
		bySegment,
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// Compare orders one steward's tasks as Plan does, also those of different vaults. It is negative if t comes first.
func (t Task) Compare(u Task) int { return t.priority().compare(u.priority()) }

func (t Task) priority() priority { return priority{t.Life, t.Move, t.part, t.Segment.CID} }
