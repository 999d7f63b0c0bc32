package segments

import (
	"context"
	"errors"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// SnapshotBody returns the parsed body of a snapshot entry.
func SnapshotBody(ctx context.Context, rep *replica.Replica, l history.Link) (ledger.SnapshotBody, error) {
	p, err := rep.Body(ctx, l)
	if err != nil {
		return ledger.SnapshotBody{}, err
	}
	return ledger.ParseSnapshotBody(p)
}

// Numbered is the segments that some entries of a lane introduce, by ascending number, with their shards
// where they are now. Segments from the history are without descriptors; these are in the index.
type Numbered struct {
	Segments []index.Segment
	Metas    map[ident.CID]ident.CID // entry -> its metadata segment
	Entries  []history.Link          // lowest first
}

// Add appends an entry with its segments.
func (n *Numbered) Add(l history.Link, segs []index.Segment) {
	n.Entries, n.Segments = append(n.Entries, l), append(n.Segments, segs...)
	n.Metas[l.CID] = segs[len(segs)-1].CID
}

// Of returns the segments of entries that Needed, Held or Introducers has returned.
func Of(rep *replica.Replica, links []history.Link) (Numbered, error) {
	out := Numbered{Metas: make(map[ident.CID]ident.CID, len(links)), Entries: make([]history.Link, 0, len(links))}
	for _, l := range links {
		if segs, known := rep.History.Introduced.Get(l); known {
			out.Add(l, segs)
		}
	}
	return out, MoveTo(rep, out.Segments)
}

// OfLane reads the bodies of the entries that Held returns, and enters their segments into the index.
func OfLane(ctx context.Context, rep *replica.Replica, lane ident.PublicKey, upto int64) (Numbered, error) {
	rep.Flush()
	out := Numbered{Metas: map[ident.CID]ident.CID{}}
	links, err := Held(ctx, rep, lane, upto)
	if err != nil {
		return out, err
	}
	rep.FetchBodies(ctx, links)
	for _, l := range links {
		segs, err := Described(ctx, rep, l)
		if err != nil {
			return out, err
		}
		out.Add(l, segs)
	}
	return out, nil
}

// Described is OfLane for one entry that Held has returned.
func Described(ctx context.Context, rep *replica.Replica, l history.Link) ([]index.Segment, error) {
	segs, err := OfEntry(ctx, rep, l, rep.History.Introduced.Entries[l.CID].First)
	if err != nil {
		return nil, err
	}
	_, known, err := rep.Index.Segment(segs[0].CID)
	if err == nil && !known {
		err = rep.Index.AddSegments(l.CID, segs)
	}
	if err != nil {
		return nil, err
	}
	return segs, moveEach(rep, segs)
}

// OfEntry reads an entry's body.
func OfEntry(ctx context.Context, rep *replica.Replica, l history.Link, first int64) ([]index.Segment, error) {
	b, err := SnapshotBody(ctx, rep, l)
	if err != nil {
		return nil, err
	}
	return rep.History.SegmentsOf(l, b, first)
}

// Descriptors returns what segments are made of, from the index or, of lanes that this
// device has never read from, from the bodies of the entries.
func Descriptors(ctx context.Context, rep *replica.Replica, segments []ident.CID) (map[ident.CID]erasure.Descriptor, error) {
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
	return out, readDescriptors(ctx, rep, wanted, out)
}

// readDescriptors finds the entries that have introduced segments, and reads their bodies.
func readDescriptors(ctx context.Context, rep *replica.Replica, wanted map[ident.CID]bool, out map[ident.CID]erasure.Descriptor) error {
	for _, lane := range rep.DeviceLanes() {
		for _, l := range Introducing(rep, lane, wanted) {
			segs, err := OfEntry(ctx, rep, l, rep.History.Introduced.Entries[l.CID].First)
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
