package compact

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/carry"
)

// This file holds the rule of which segments are repacked, and what that brings.

// LeastUnused is the lowest limit for a segment's unused part. Padding alone takes up to an eighth of a
// new segment, which would be repacked for ever.
const LeastUnused = 0.2

// leastGain is the least that a segment must have unused, in bytes.
const leastGain = 32 << 10

// Gain estimates what the compaction of one lane brings.
type Gain struct {
	Segments  int   // to repack
	Snapshots int   // that get new IDs
	Size      int64 // of the segments; a reader fetches one whole if that saves many round trips
	Read      int64 // stored bytes of the chunks to move
	Send      int64 // what the nodes get, with redundancy
	Release   int64 // what they erase in the end, with redundancy
}

// Freed is how much less than now the nodes hold in the end.
func (g Gain) Freed() int64 { return g.Release - g.Send }

func (seg *segment) moved() int64 { return seg.live + 2*chunkRow*seg.chunks }

func (seg *segment) sparse(maxUnused float64) bool {
	unused := seg.size - seg.moved() - seg.fixed
	return unused >= leastGain && float64(unused) > maxUnused*float64(seg.size)
}

// choose returns the segments to repack, and the sparse ones that a snapshot keeps which cannot be replaced.
// What an earlier run has retired is finished whatever the limit; more is begun only if it pays.
func (u *usage) choose(steps []*Step, maxUnused float64, retired map[ident.CID]bool) (chosen, blocked ledger.Spans) {
	pinned, kept := u.keptBy(with(steps, carry.Holds, carry.Unknown)), u.keptBy(with(steps, movable))
	pick := func(limit float64) ledger.Spans {
		lists := map[ident.CID]bool{} // entries with data that stays, and needs their metadata segment
		return u.numbers(func(seg *segment) bool {
			wanted := retired[seg.CID] || seg.sparse(limit)
			goes := wanted && kept.Contains(seg.Number) && !pinned.Contains(seg.Number) && (!seg.Meta || !lists[seg.Entry])
			lists[seg.Entry] = lists[seg.Entry] || !goes && seg.chunks > 0
			return goes
		})
	}
	chosen = pick(maxUnused)
	if begun := pick(1); u.gain(steps, chosen).Freed() <= u.gain(steps, begun).Freed() {
		chosen = begun
	}
	return chosen, pinned.Common(u.numbers(func(seg *segment) bool {
		return retired[seg.CID] || !seg.Meta && kept.Contains(seg.Number) && seg.sparse(maxUnused)
	}))
}

// gain counts on the open requests, but leaves out what these free by themselves.
func (u *usage) gain(steps []*Step, chosen ledger.Spans) (g Gain) {
	going, staying := with(steps, carry.Replaced, carry.Drop), with(steps, carry.Holds, carry.Unknown)
	for _, st := range with(steps, movable) {
		if st.lane() != u.lane || !u.keepsAny(st, chosen) {
			staying = append(staying, st)
			continue
		}
		going, g.Snapshots = append(going, st), g.Snapshots+1
		if meta := u.metas[st.Snapshot.Link.CID]; meta != nil {
			g.Send += meta.fixed
		}
	}
	loose, lists := u.keptBy(going).Minus(u.keptBy(staying)), map[ident.CID]bool{}
	for _, seg := range u.segments {
		if chosen.Contains(seg.Number) {
			g.Segments, g.Size, g.Read, g.Send = g.Segments+1, g.Size+seg.size, g.Read+seg.live, g.Send+seg.moved()
		} else if seg.chunks > 0 || seg.Meta && lists[seg.Entry] {
			lists[seg.Entry] = true
			continue
		}
		if loose.Contains(seg.Number) {
			g.Release += seg.held
		}
	}
	g.Send = u.code.RowSize(g.Send) * int64(u.code.N)
	return g
}

// concerned marks the lane's snapshots that need a replacement, and returns, oldest first, those that a
// person should see.
func (u *usage) concerned(steps []*Step, chosen, blocked ledger.Spans) (out []*Step) {
	for _, st := range slices.Backward(steps) {
		show := st.lane() == u.lane
		switch st.Action {
		case movable:
			if show = show && u.keepsAny(st, chosen); show {
				st.Action = Repack
			}
		case carry.Asked:
			show = u.keepsAny(st, chosen)
		case carry.Holds:
			show = u.keepsAny(st, chosen) || u.keepsAny(st, blocked)
		case carry.Unknown:
			show = true
		}
		if show {
			out = append(out, st)
		}
	}
	return out
}
