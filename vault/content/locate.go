package content

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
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
	if fet.Copy != nil {
		return fet.Copy.Locate(segment)
	}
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

// LoadIndex makes sure that the index knows every chunk that a lane still holds, up to a height: it
// reads the index parts that it has not taken in yet, from the nodes. Parts that are
// out of reach are in missing, and the rest goes on.
func (fet *Fetcher) LoadIndex(ctx context.Context, r *object.Reader, lane ident.PublicKey, upto int64) (n segments.Numbered, missing, err error) {
	links, err := segments.Held(ctx, fet.Replica, lane, upto)
	if err != nil {
		return n, nil, err
	}
	return fet.LoadParts(ctx, r, links)
}

// LoadParts is LoadIndex for entries whose segments the history knows. Both leave out bucket commits, whose
// chunks are in no index part. Segments may share their Nodes, which must not be changed in place.
func (fet *Fetcher) LoadParts(ctx context.Context, r *object.Reader, links []history.Link) (n segments.Numbered, missing, err error) {
	links = slices.DeleteFunc(slices.Clone(links), history.Link.IsBucketCommit)
	unknown, err := fet.unlisted(links)
	if err == nil {
		n, err = fet.numbered(links)
	}
	if err != nil {
		return n, nil, err
	}
	fet.fetchBodiesOf(ctx, unknown)
	p := Parts{Fetcher: fet, To: fet.Index, Reader: r, Entries: unknown}
	missing, err = p.takeAll(ctx)
	return n, missing, err
}

// unlisted returns those of some entries whose index parts are neither taken in nor released.
func (fet *Fetcher) unlisted(links []history.Link) (unknown []partOf, err error) {
	fet.Flush()
	entries := make([]ident.CID, len(links))
	for i := range links {
		entries[i] = links[i].CID
	}
	done, err := fet.Index.DoneAll(entries)
	if err != nil {
		return nil, err
	}
	for i, l := range links {
		if done[i] {
			continue
		}
		if _, isHeld := fet.heldMeta(l.CID); isHeld {
			unknown = append(unknown, partOf{l, fet.History.Introduced.Entries[l.CID].First})
		}
	}
	return unknown, nil
}

// heldMeta returns the metadata segment of an entry, unless that is unread or the segment is released.
func (fet *Fetcher) heldMeta(entry ident.CID) (ident.CID, bool) {
	in, known := fet.History.Introduced.Entries[entry]
	var last history.PlacedRow
	for rows := in.Rows; len(rows) > 0; {
		last, rows = history.NextRow(rows)
	}
	return last.Segment, known && !fet.Releases.Segments[last.Segment]
}

func (fet *Fetcher) fetchBodiesOf(ctx context.Context, parts []partOf) {
	links := make([]history.Link, len(parts))
	for i, p := range parts {
		links[i] = p.Link
	}
	fet.FetchBodies(ctx, links)
}
