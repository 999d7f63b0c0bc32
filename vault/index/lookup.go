package index

import (
	"fmt"
	"sort"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// Places returns every place that a complete commit claims for a chunk: this
// device's own lane first, then the newest claim of each other lane, then older
// ones, so that a lane with many false claims cannot stand before a true one. Places
// in released segments come last.
func (x *Index) Places(kind seal.Kind, id seal.ChunkID) ([]Place, error) {
	found, err := x.find(kind, id)
	if err != nil {
		return nil, fmt.Errorf("look up chunk %v: %w", id, err)
	}
	sort.SliceStable(found, func(a, b int) bool {
		if gone, other := x.IsReleased(found[a].Segment), x.IsReleased(found[b].Segment); gone != other {
			return other
		}
		if own, other := found[a].Lane == x.lane, found[b].Lane == x.lane; own != other {
			return own
		}
		return found[a].rank < found[b].rank
	})
	places := make([]Place, len(found))
	for i, f := range found {
		places[i] = f.Place
	}
	return places, nil
}

// Own returns a place that is a reason not to send a chunk again: one in a
// complete commit of the lane. What other lanes claim is none, and what is released or foreign
// is none. A failing index knows nothing, and the chunk is sent.
//
// SPEC: a writer deduplicates only against chunks that its own lane lists.
func (x *Index) Own(kind seal.Kind, id seal.ChunkID, lane ident.PublicKey) (Place, bool) {
	found, err := x.find(kind, id)
	if err != nil {
		return Place{}, false
	}
	return x.own(found, lane)
}

// IsStillOwn reports whether a place that Own has returned is still a reason not to send its chunks again.
func (x *Index) IsStillOwn(segment, entry ident.CID) bool {
	done, err := x.Done(entry)
	return err == nil && done && x.reusable(candidate{Place: Place{Segment: segment}, entry: entry})
}

// OwnAll is Own for many chunks in one look at the index. The zero Place stands for
// a chunk that has none.
func (x *Index) OwnAll(kind seal.Kind, ids []seal.ChunkID, lane ident.PublicKey) []Place {
	places := make([]Place, len(ids))
	err := x.view(func(t tx) {
		f := x.newFinder(t)
		for i, id := range ids {
			places[i], _ = x.own(f.find(kind, id), lane)
		}
	})
	if err != nil {
		clear(places)
	}
	return places
}

// own chooses the first place that is a reason not to send a chunk again.
func (x *Index) own(found []candidate, lane ident.PublicKey) (Place, bool) {
	for _, f := range found {
		if !x.reusable(f) {
			continue
		}
		if f.Lane == lane && !lane.IsZero() {
			f.Entry = f.entry
			return f.Place, true
		}
	}
	return Place{}, false
}

// Copies returns how often a lane has stored a chunk, without what is released or foreign.
func (x *Index) Copies(kind seal.Kind, id seal.ChunkID, lane ident.PublicKey) int {
	found, err := x.find(kind, id)
	n := 0
	for _, f := range found {
		if err == nil && f.Lane == lane && x.reusable(f) {
			n++
		}
	}
	return n
}

// Done reports whether an entry's index part has been taken in completely.
func (x *Index) Done(entry ident.CID) (bool, error) {
	var s progress
	err := x.view(func(t tx) { s, _ = getProgress(t, entry) })
	if err != nil {
		return false, fmt.Errorf("look up entry %v: %w", entry, err)
	}
	return s.done, nil
}

// DoneAll is Done for many entries: one answer for each.
func (x *Index) DoneAll(entries []ident.CID) ([]bool, error) {
	done := make([]bool, len(entries))
	err := x.view(func(t tx) {
		for i, e := range entries {
			s, _ := getProgress(t, e)
			done[i] = s.done
		}
	})
	if err != nil {
		return nil, fmt.Errorf("look up %d entries: %w", len(entries), err)
	}
	return done, nil
}

// ListedBy returns the segments in which the index parts of some entries list chunks. A failing index knows none.
func (x *Index) ListedBy(entries []ident.CID) map[ident.CID]bool {
	listed := map[ident.CID]bool{}
	_ = x.view(func(t tx) {
		for _, e := range entries {
			p, _ := getProgress(t, e)
			for i := uint64(0); p.done && i < uint64(p.count); i++ {
				if c, ok := getClaim(t, p.base+i); ok {
					listed[c.segment] = true
				}
			}
		}
	})
	return listed
}

type candidate struct {
	Place
	entry ident.CID // that claims it
	rank  int       // among the same lane's: 0 is the newest
}

// find returns the places of a chunk in complete commits, newest first.
func (x *Index) find(kind seal.Kind, id seal.ChunkID) ([]candidate, error) {
	var found []candidate
	err := x.view(func(t tx) { found = x.newFinder(t).find(kind, id) })
	return found, err
}
