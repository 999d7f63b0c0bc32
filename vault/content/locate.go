package content

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
)

// locate says where a segment's shards are now, from the index. Readers may call it at
// once.
func (fet *Fetcher) locate(segment ident.CID) (object.Location, error) {
	return fet.locateIn(fet.Index, segment)
}

// Others is object.Location's field for a segment that the index in the cache knows.
func (fet *Fetcher) Others(segment ident.CID) func() [][]ident.PublicKey {
	return func() [][]ident.PublicKey {
		l, err := fet.locate(segment)
		if err != nil {
			return nil
		}
		return l.Others()
	}
}

// locateIn is locate with an index that need not know what was moved. That the one in the cache is
// damaged does not matter to it.
func (fet *Fetcher) locateIn(x *index.Index, segment ident.CID) (object.Location, error) {
	seg, ok, err := x.Segment(segment)
	if err == nil && ok && x != fet.Index {
		var known index.Segment
		if known, _, err = fet.Index.Segment(segment); errors.Is(err, index.ErrCorrupt) {
			err = nil
		}
		seg.Moves = known.Moves
	}
	if err != nil {
		return object.Location{}, err
	}
	if !ok {
		return object.Location{}, fmt.Errorf("locate segment %.8s: %w", segment.Hex(), object.ErrUnknownChunk)
	}
	l, err := Location(seg)
	if err != nil {
		return l, err
	}
	if len(seg.Moves) > 0 {
		l.Nodes = segments.PlacedNow(fet.Replica, l.Nodes, seg.Moves, int(l.Descriptor.K))
	}
	faults := fet.Charter().Faults()
	l.Others = func() [][]ident.PublicKey {
		unconfirmed, err := fet.Index.Unconfirmed(segment)
		if err != nil {
			fet.Options.Log.Debug("cannot look up other nodes for a segment", "error", err)
		}
		return everNamed(seg, unconfirmed, faults)
	}
	return l, nil
}

// everNamed returns, by shard, the nodes that may have it. A liar can give each member a receipt of another
// node, so that the move counts for all of them and for no client, which then discards other placements than
// they do. Shards verify themselves, so one member's word is enough to ask.
//
// SPEC: Of placements that too few members count, it takes each operator's newest f+1 for a shard.
func everNamed(seg index.Segment, unconfirmed []index.Move, faults int) [][]ident.PublicKey {
	nodes := make([][]ident.PublicKey, len(seg.Nodes))
	add := func(shard int, node ident.PublicKey) {
		if shard < len(nodes) && !node.IsZero() && !slices.Contains(nodes[shard], node) {
			nodes[shard] = append(nodes[shard], node)
		}
	}
	for shard, node := range seg.Nodes {
		add(shard, node)
	}
	for _, m := range seg.Moves {
		add(m.Shard, m.Node)
	}
	slices.SortFunc(unconfirmed, func(a, b index.Move) int { return cmp.Compare(b.Time, a.Time) })
	taken := map[index.Move]int{}
	for _, m := range unconfirmed {
		if of := (index.Move{Shard: m.Shard, Operator: m.Operator}); taken[of] <= faults {
			taken[of]++
			add(m.Shard, m.Node)
		}
	}
	return nodes
}

// Location returns where a segment was placed, without later moves.
func Location(seg index.Segment) (object.Location, error) {
	d, err := erasure.ParseDescriptor(seg.Descriptor)
	if err != nil {
		return object.Location{}, err
	}
	return object.Location{Descriptor: d, Nodes: seg.Nodes}, nil
}

// LoadIndex makes sure that the index knows every chunk of a lane up to a height: it
// reads the index parts that it has not taken in yet, from the nodes. Parts that are
// out of reach are in missing, and the rest goes on.
func (fet *Fetcher) LoadIndex(ctx context.Context, r *object.Reader, lane ident.PublicKey, upto int64) (n segments.Numbered, missing, err error) {
	n, unknown, err := fet.unlisted(ctx, lane, upto)
	if err != nil {
		return n, nil, err
	}
	p := Parts{Fetcher: fet, To: fet.Index, Reader: r, Entries: unknown}
	missing, err = p.takeAll(ctx)
	return n, missing, err
}

// unlisted returns a lane's segments up to a height, and the entries there whose index parts
// have not been taken in.
func (fet *Fetcher) unlisted(ctx context.Context, lane ident.PublicKey, upto int64) (n segments.Numbered, unknown []partOf, err error) {
	fet.Flush()
	n = segments.Numbered{Metas: map[ident.CID]ident.CID{}}
	var entries []ident.CID
	links := fet.History.Lanes[lane][:min(upto, fet.History.Height(lane))]
	for _, l := range links {
		entries = append(entries, l.CID)
	}
	done, err := fet.Index.DoneAll(entries)
	if err != nil {
		return n, nil, err
	}
	if slices.Contains(done, false) {
		fet.FetchBodies(ctx, links)
	}
	for i, l := range links {
		if l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		first := int64(len(n.Segments))
		segs, err := segments.IntroducedBy(ctx, fet.Replica, l, first)
		if err != nil {
			return n, nil, err
		}
		n.Segments = append(n.Segments, segs...)
		n.Metas[l.CID] = segs[len(segs)-1].CID
		if !done[i] && !fet.Releases.Segments[n.Metas[l.CID]] {
			unknown = append(unknown, partOf{l, first})
		}
	}
	return n, unknown, segments.MoveTo(fet.Replica, n.Segments)
}
