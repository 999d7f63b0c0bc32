package visit

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// This file reads what the ledger says about snapshots. Entries are read in full; bodies and certificates
// cost a request each, so only a bounded number are.

const (
	allBodies  = 2048    // up to so many snapshots, all bodies are read, which gives total sizes
	someBodies = 256     // read of a longer ledger
	maxProofs  = 256     // certificates that are verified for their dates
	maxRuns    = 1 << 22 // of segment numbers, in all reference sets together
	stockLimit = time.Minute
)

// item is an entry of kind snapshot.
type item struct {
	history.Link
	unsettled bool // a head that no quorum has shown: another entry may still take its place
	read      bool // its body
	partial   bool
	segments  []int64 // sizes of those that it introduces
	refs      ledger.RefSet
	size      int64 // of all segments that it needs, or Unknown
}

// stock is the snapshot entries of all devices, the deleted ones too.
type stock struct {
	lanes [][]*item // each the newest first
	items map[ident.CID]*item
	whole bool // a quorum has shown its heads, and each lane was read to its first entry
}

func (v *Visit) readStock(ctx context.Context) *stock {
	ctx, cancel := context.WithTimeout(ctx, stockLimit)
	defer cancel()
	heads, answers := v.shownHeads(ctx)
	slices.SortFunc(heads, func(a, b descent) int { return a.head.Entry.Lane.Compare(b.head.Entry.Lane) })
	s := &stock{items: map[ident.CID]*item{}, whole: answers >= v.council.Quorum()}
	for i, links := range fan.Map(heads, readsAtOnce, func(d descent) (all []history.Link) {
		for {
			page := v.descend(ctx, &d, func(history.Link) bool { return false })
			if len(page) == 0 {
				return all
			}
			all = append(all, page...)
		}
	}) {
		s.whole = s.whole && int64(len(links)) == heads[i].head.Entry.Height
		s.addLane(links, heads[i].shown < v.council.Quorum())
	}
	return s
}

// addLane takes a lane's entries, the newest first.
func (s *stock) addLane(links []history.Link, unsettled bool) {
	var lane []*item
	for i, l := range links {
		if l.Entry.Kind == ledger.KindSnapshot {
			it := &item{Link: l, unsettled: unsettled && i == 0, size: Unknown}
			lane, s.items[l.CID] = append(lane, it), it
		}
	}
	s.lanes = append(s.lanes, lane)
}

// firstLinks returns the links of at most so many items, each once.
func firstLinks(most int, items []*item) (out []history.Link) {
	seen := map[*item]bool{}
	for _, it := range items {
		if !seen[it] && len(out) < most {
			seen[it], out = true, append(out, it.Link)
		}
	}
	return out
}

// readSizes reads bodies, those of the wanted snapshots first.
func (v *Visit) readSizes(ctx context.Context, s *stock, wanted []*item) {
	links := firstLinks(someBodies, wanted)
	if len(s.items) <= allBodies {
		links = firstLinks(allBodies, slices.Concat(wanted, slices.Concat(s.lanes...)))
	}
	v.readBodies(ctx, links, func(l history.Link, p []byte) { s.items[l.CID].take(p) })
	if s.whole {
		s.addUp()
	}
}

func (it *item) take(encoded []byte) {
	body, bad := ledger.ParseSnapshotBody(encoded)
	segments, badSegments := body.ParseSegments()
	refs, badRefs := ledger.ParseRefSet(body.Refs)
	if errors.Join(bad, badSegments, badRefs) != nil {
		return
	}
	it.read, it.partial, it.refs = true, body.Partial, refs
	for _, seg := range segments {
		it.segments = append(it.segments, int64(seg.Descriptor.Size))
	}
}

// addUp sets the size of each snapshot whose reference set names only segments of known size.
func (s *stock) addUp() {
	sums := map[ident.PublicKey][]int64{} // by lane: the bytes of the segments below each number
	for _, lane := range s.lanes {
		sum := []int64{0}
		for _, it := range slices.Backward(lane) {
			if !it.read {
				break
			}
			for _, size := range it.segments {
				sum = append(sum, sum[len(sum)-1]+size)
			}
			sums[it.Entry.Lane] = sum
		}
	}
	sets, runs := map[ident.CID]ledger.Set{}, 0
	for _, lane := range s.lanes {
		for _, it := range slices.Backward(lane) {
			set, err := it.refs.Resolve(it.Entry.Lane, it.CID, sets[it.refs.Base])
			if !it.read || err != nil || runs > maxRuns {
				break
			}
			sets[it.CID], it.size = set, sizeOf(set, sums)
			for _, l := range set.Lanes {
				runs += len(l.Numbers)
			}
		}
	}
}

func sizeOf(set ledger.Set, sums map[ident.PublicKey][]int64) (size int64) {
	for _, l := range set.Lanes {
		sum := sums[l.Lane]
		if l.Numbers.End() >= int64(len(sum)) {
			return Unknown
		}
		for _, span := range l.Numbers {
			size += sum[span.End()] - sum[span.First]
		}
	}
	return size
}

// readDates verifies the certificates of the wanted snapshots, which have the members' time.
func (v *Visit) readDates(ctx context.Context, s *stock, wanted []*item) {
	links := firstLinks(maxProofs, slices.DeleteFunc(wanted, func(it *item) bool { return !it.Time.IsZero() }))
	fetchEach(ctx, v.council.InForce.Members, links, func(ctx context.Context, m ledger.Member, l history.Link) (time.Time, int, error) {
		page, err := v.lanes(m).Links(ctx, v.chain.ID(), l.Entry.Lane, l.Entry.Height, 1)
		if err != nil || len(page) == 0 {
			return time.Time{}, 0, errors.Join(poll.ErrFork, err)
		}
		proved, _, err := v.prove(page[0], l.Entry.Lane, l.Entry.Height)
		if err != nil || proved.CID != l.CID {
			return time.Time{}, 0, errors.Join(poll.ErrFork, err)
		}
		return proved.Time, len(page[0]), nil
	}, func(l history.Link, at time.Time) { s.items[l.CID].Time = at })
}
