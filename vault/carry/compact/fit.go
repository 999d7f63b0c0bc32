package compact

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/backuprun"
)

// This file holds the rule that a plan sends no more than the nodes will take.
//
// SPEC: It plans only what fits, whatever `--max-unused` says, and takes first the segments that free the most for each byte sent.

// The estimate of what is sent leaves these out.
const (
	roundingPart = 20      // one part in so many of the room is for rounding and proofs
	paddingPart  = 6       // the same where segments get full, since each may then end a whole chunk early
	snapshotRows = 8 << 10 // at each node, the least that the segments of one snapshot take
)

// fitRoom cuts the plan down to the room for writes that free space.
func (p *Plan) fitRoom(ctx context.Context, s *vault.Session, steps []*Step) {
	if p.Segments == 0 {
		return
	}
	room, known := s.Inspector.RoomForFreeing(ctx)
	if !known {
		return
	}
	u, whole := p.own, p.Gain
	part := u.fit(steps, p.chosen, room.Bytes)
	if part.Holds(p.chosen) {
		return
	}
	if u.gain(steps, part).Freed() <= 0 {
		part = nil
	}
	fitsKept := room.WithKept > room.Bytes && u.gain(steps, u.fit(steps, p.chosen, room.WithKept)).Freed() > 0
	p.chosen, p.Gain = part, u.gain(steps, part)
	p.Later = Later{Segments: whole.Segments - p.Segments, Freed: max(whole.Freed()-p.Freed(), 0), FitsKept: fitsKept, Quota: room.Quota}
	p.deferred = u.deferred(steps, part, backuprun.Retired(s))
}

// deferred returns those of the retired segments that the replacements may go on using, since they wait for a later part.
func (u *usage) deferred(steps []*Step, part ledger.Spans, retired map[ident.CID]bool) map[ident.CID]bool {
	kept := u.keptBy(with(steps, movable))
	maps.DeleteFunc(retired, func(id ident.CID, _ bool) bool {
		seg := u.byID[id] // one that no snapshot keeps may have what rewrite has erased, and must not be used again
		return seg == nil || part.Contains(seg.Number) || !kept.Contains(seg.Number)
	})
	return retired
}

// fit returns those of the chosen segments that a room takes, in bytes before redundancy.
func (u *usage) fit(steps []*Step, chosen ledger.Spans, room int64) ledger.Spans {
	best := slices.DeleteFunc(slices.Clone(u.segments), func(seg *segment) bool { return !chosen.Contains(seg.Number) })
	slices.SortStableFunc(best, func(a, b *segment) int { return cmp.Compare(b.yield(), a.yield()) })
	listed := map[ident.CID]int{} // by entry, the segments with data that is not taken, and needs its metadata segment
	for _, seg := range best {
		if seg.isListed() {
			listed[seg.Entry]++
		}
	}
	b, taken := u.newBudget(steps, room), map[*segment]bool{}
	for range 2 { // the second round is for metadata segments whose data came after them
		for _, seg := range best {
			isNeeded := seg.Meta && listed[seg.Entry] > 0
			if taken[seg] || isNeeded || !b.spend(seg) {
				continue
			}
			taken[seg] = true
			if seg.isListed() {
				listed[seg.Entry]--
			}
		}
	}
	return u.numbers(func(seg *segment) bool { return taken[seg] })
}

// yield is what repacking releases for each byte that it moves.
func (seg *segment) yield() float64 { return float64(seg.held) / float64(seg.moved()+1) }

func (seg *segment) isListed() bool { return !seg.Meta && seg.chunks > 0 }

// budget is the room that a plan has not used yet.
type budget struct {
	left      int64
	untouched []replacement // that no segment of the plan makes necessary so far
}

// replacement is what it costs to replace a snapshot, apart from its chunks.
type replacement struct {
	keeps ledger.Spans
	cost  int64
}

func (u *usage) newBudget(steps []*Step, room int64) *budget {
	inOneSegment := min(room-room/roundingPart, seal.TargetSize(u.code.K))
	b := &budget{left: max(inOneSegment, room-room/paddingPart)}
	for _, st := range with(steps, movable) {
		if st.lane() != u.lane {
			continue
		}
		r := replacement{keeps: st.refs.Numbers(u.lane), cost: snapshotRows * int64(u.code.K)}
		if meta := u.metas[st.Snapshot.Link.CID]; meta != nil {
			r.cost += meta.fixed
		}
		b.untouched = append(b.untouched, r)
	}
	return b
}

// spend pays for a segment and for the snapshots that keep it, if they fit.
func (b *budget) spend(seg *segment) bool {
	keeps := func(r replacement) bool { return r.keeps.Contains(seg.Number) }
	cost := seg.moved()
	for _, r := range b.untouched {
		if cost <= b.left && keeps(r) {
			cost += r.cost
		}
	}
	if cost > b.left {
		return false
	}
	b.left, b.untouched = b.left-cost, slices.DeleteFunc(b.untouched, keeps)
	return true
}
