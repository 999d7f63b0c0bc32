package content

import (
	"hash/maphash"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/index"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// mostPlacements bounds a placements. Four holders have 24, and a large network has hardly any twice.
const mostPlacements = 1 << 12

// placements lets segments with the same holders share one list of them. Such a list must not be changed.
type placements struct {
	seed  maphash.Seed
	known map[uint64][]ident.PublicKey
}

func newPlacements() placements {
	return placements{maphash.MakeSeed(), map[uint64][]ident.PublicKey{}}
}

// share replaces each segment's Nodes by an equal list that it has seen before.
func (p placements) share(segs []index.Segment) {
	for i := range segs {
		nodes, sum := segs[i].Nodes, uint64(0)
		for _, node := range nodes {
			sum = 31*sum + maphash.Bytes(p.seed, node[:])
		}
		if same := p.known[sum]; slices.Equal(same, nodes) {
			segs[i].Nodes = same
		} else if len(p.known) < mostPlacements {
			p.known[sum] = nodes
		}
	}
}

// numbered is segments.Of for a whole lane. It leaves room for the segments of a backup, so that adding them copies nothing.
func (fet *Fetcher) numbered(links []history.Link) (segments.Numbered, error) {
	count, known := 0, newPlacements()
	for i := range links {
		count += fet.History.Introduced.Entries[links[i].CID].Count
	}
	n := segments.Numbered{Segments: make([]index.Segment, 0, count+count/32), Metas: make(map[ident.CID]ident.CID, len(links))}
	for _, l := range links {
		if segs, isRead := fet.History.Introduced.Get(l); isRead {
			known.share(segs)
			n.Add(l, segs)
		}
	}
	return n, segments.MoveTo(fet.Replica, n.Segments)
}
