package compact

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/segments"
)

// Pending is what the trash delays. Members release no segment that another request's snapshot keeps
// until that one has left the trash, and then only if a client asks again.
type Pending struct {
	Bytes int64     // on the nodes, of unreleased segments that only deleted snapshots keep
	Until time.Time // when the trash stops keeping these and the plan's segments; zero if it keeps none
}

// Pending also counts the releases that the session has seen since the plan was made.
func (p *Plan) Pending(ctx context.Context, s *vault.Session) (out Pending, err error) {
	u := p.own
	listed := slices.DeleteFunc(slices.Clone(p.all), func(st *Step) bool { return s.Replica.Releases.IsForgotten(st.Snapshot.Link.CID) })
	kept, staying := u.keptBy(listed), u.keptBy(with(listed, movable, Repack, carry.Holds, carry.Unknown)).Minus(p.chosen)
	going := u.numbers(func(seg *segment) bool { return !s.Replica.Releases.Segments[seg.CID] && !staying.Contains(seg.Number) })
	for _, seg := range u.segments {
		// An entry that is in no list, such as a change of tags, keeps its own segments.
		if going.Contains(seg.Number) && !kept.Contains(seg.Number) && s.Replica.Releases.IsForgotten(seg.Entry) {
			out.Bytes += seg.held
		}
	}
	until := map[ident.CID]time.Time{}
	for _, t := range s.Requests.Trash().List(ctx) {
		until[t.Entry] = t.Until
	}
	for _, l := range s.Replica.History.Lanes[u.lane] {
		if !until[l.CID].After(out.Until) {
			continue
		}
		refs, err := segments.ReferenceSet(ctx, s.Replica, l, 0)
		if err != nil {
			return out, fmt.Errorf("list the segments of deleted snapshot %.8s: %w", l.CID.Hex(), err)
		}
		if refs.Numbers(u.lane).Common(going).Count() > 0 {
			out.Until = until[l.CID]
		}
	}
	return out, nil
}
