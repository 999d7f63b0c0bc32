package replica

import (
	"context"
	"errors"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
	"holdfast/vault/index"
)

// SnapshotBody returns the parsed body of a snapshot entry.
func (rep *Replica) SnapshotBody(ctx context.Context, l history.Link) (ledger.SnapshotBody, error) {
	p, err := rep.Body(ctx, l)
	if err != nil {
		return ledger.SnapshotBody{}, err
	}
	return ledger.ParseSnapshotBody(p)
}

// SegmentsOf turns an entry's body into the index's form; first is the number of its
// first segment in the lane.
func (rep *Replica) SegmentsOf(l history.Link, b ledger.SnapshotBody, first int64) ([]index.Segment, error) {
	var nodes []ident.PublicKey
	for _, h := range b.Holders {
		c, err := rep.certificates.verify(h)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, c.Node)
		rep.History.Holders.Know(index.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone, Name: c.Name, Serial: c.Serial})
	}
	var out []index.Segment
	for i, n := range b.Segments {
		seg := index.Segment{
			CID: ident.SumDagCBOR(n.Descriptor), Lane: l.Entry.Lane, Entry: l.CID, Number: first + int64(i),
			Descriptor: n.Descriptor, Nodes: make([]ident.PublicKey, len(n.Placement)), Meta: i == len(b.Segments)-1,
		}
		for shard, at := range n.Placement {
			if int(at) < len(nodes) {
				seg.Nodes[shard] = nodes[at]
			}
		}
		out = append(out, seg)
	}
	return out, nil
}

// Numbered is a lane's segments by their numbers, as its entries introduce them, with
// their shards where they are now.
// Segments from IntroducedBy are without descriptors; these are in the index.
type Numbered struct {
	Segments []index.Segment
	Metas    map[ident.CID]ident.CID // entry -> its metadata segment
}

// LaneSegments reads the bodies of a lane up to a height, all of them, and enters
// its segments into the index.
func (rep *Replica) LaneSegments(ctx context.Context, lane ident.PublicKey, upto int64) (Numbered, error) {
	rep.Flush()
	out := Numbered{Metas: map[ident.CID]ident.CID{}}
	links := rep.History.Lanes[lane][:min(upto, rep.History.Height(lane))]
	rep.FetchBodies(ctx, links)
	for _, l := range links {
		if l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		b, err := rep.SnapshotBody(ctx, l)
		if err != nil {
			return out, err
		}
		segs, err := rep.SegmentsOf(l, b, int64(len(out.Segments)))
		if err != nil {
			return out, err
		}
		if _, known, err := rep.Index.Segment(segs[0].CID); err != nil {
			return out, err
		} else if !known {
			if err := rep.Index.AddSegments(l.CID, segs); err != nil {
				return out, err
			}
		}
		out.Metas[l.CID] = segs[len(segs)-1].CID
		out.Segments = append(out.Segments, segs...)
	}
	return out, rep.MoveTo(out.Segments)
}

// IntroducedBy returns what an entry introduced. Its body is read once in this
// machine's life; first is the number of its first segment in the lane.
func (rep *Replica) IntroducedBy(ctx context.Context, l history.Link, first int64) ([]index.Segment, error) {
	if segs, known := rep.History.Introduced.Get(l); known {
		return segs, nil
	}
	segs, err := rep.FullSegments(ctx, l, first)
	if err == nil {
		rep.History.Introduce(l.CID, segs)
	}
	return segs, err
}

// FullSegments reads an entry's body.
func (rep *Replica) FullSegments(ctx context.Context, l history.Link, first int64) ([]index.Segment, error) {
	b, err := rep.SnapshotBody(ctx, l)
	if err != nil {
		return nil, err
	}
	return rep.SegmentsOf(l, b, first)
}

// Descriptors returns what segments are made of, from the index or, of lanes that this
// device has never read from, from the bodies of the entries.
func (rep *Replica) Descriptors(ctx context.Context, segments []ident.CID) (map[ident.CID]erasure.Descriptor, error) {
	out := map[ident.CID]erasure.Descriptor{}
	wanted := map[ident.CID]bool{}
	for _, id := range segments {
		seg, known, err := rep.Index.Segment(id)
		if err != nil {
			return nil, err
		}
		if !known {
			wanted[id] = true
			continue
		}
		if out[id], err = erasure.ParseDescriptor(seg.Descriptor); err != nil {
			return nil, err
		}
	}
	if len(wanted) == 0 {
		return out, nil
	}
	return out, rep.readDescriptors(ctx, wanted, out)
}

// readDescriptors finds the entries that have introduced segments, and reads their bodies.
func (rep *Replica) readDescriptors(ctx context.Context, wanted map[ident.CID]bool, out map[ident.CID]erasure.Descriptor) error {
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			in := rep.History.Introduced.Entries[l.CID]
			if !in.IntroducesAny(wanted) {
				continue
			}
			segs, err := rep.FullSegments(ctx, l, in.First)
			if err != nil {
				return err
			}
			for _, seg := range segs {
				if out[seg.CID], err = erasure.ParseDescriptor(seg.Descriptor); err != nil {
					return err
				}
			}
			if err := rep.Index.AddSegments(l.CID, segs); err != nil && !errors.Is(err, index.ErrCorrupt) {
				return err
			}
		}
	}
	return nil
}
