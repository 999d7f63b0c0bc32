package compact

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
)

// Sizes for the estimate, in bytes.
const (
	chunkRow  = 48      // of a chunk, in its section's directory and again in the index part
	emptyMeta = 4 << 10 // of a metadata segment without its sealed snapshot
)

// mostChunks bounds the memory for one lane: some 100 TiB of ordinary chunks.
const mostChunks = 1 << 27

var errManyChunks = errors.New("its device has too many chunks to count")

// segment is one that is not released.
type segment struct {
	index.Segment
	size, held   int64 // sealed, and on all nodes together
	live, chunks int64 // stored bytes and number of the needed chunks whose newest copy it has
	fixed        int64 // what a metadata segment takes for a snapshot that stays
}

// usage is how full the segments of a lane are. It only steers the choice: no data depends on it.
type usage struct {
	lane     ident.PublicKey
	code     erasure.Code // of new segments
	segments []*segment   // by number, so a metadata segment follows the data of its entry
	byID     map[ident.CID]*segment
	metas    map[ident.CID]*segment // by entry
}

func listSegments(ctx context.Context, s *vault.Session, lane ident.PublicKey) (*usage, error) {
	all, err := segments.OfLane(ctx, s.Replica, lane, s.History.Height(lane))
	if err != nil {
		return nil, err
	}
	u := &usage{lane: lane, code: s.Charter().Coded(), byID: map[ident.CID]*segment{}, metas: map[ident.CID]*segment{}}
	buckets := map[ident.CID]bool{} // a gateway compacts its logs itself
	for _, l := range all.Entries {
		buckets[l.CID] = l.IsBucketCommit()
	}
	for _, listed := range all.Segments {
		if s.Releases.Segments[listed.CID] || buckets[listed.Entry] {
			continue
		}
		d, err := erasure.ParseDescriptor(listed.Descriptor)
		if err != nil {
			return nil, err
		}
		seg := &segment{Segment: listed, size: int64(d.Size), held: d.RowSize() * int64(d.N)}
		seg.Descriptor, seg.Nodes = nil, nil
		u.segments, u.byID[seg.CID] = append(u.segments, seg), seg
		if seg.Meta {
			u.metas[seg.Entry] = seg
		}
	}
	return u, nil
}

// measure reads the trees of the lane's movable snapshots. One that cannot be read becomes Unknown.
func (u *usage) measure(ctx context.Context, s *vault.Session, steps []*Step) error {
	reader := s.Content.Reader(nil)
	defer reader.Close()
	if _, _, err := s.Content.LoadIndex(ctx, reader, u.lane, s.History.Height(u.lane)); err != nil { // a missing part shows as a missing chunk
		return fmt.Errorf("read the index: %w", err)
	}
	c := counter{u, s, map[seal.ChunkID]bool{}, map[uint64]bool{}}
	for _, st := range with(steps, movable) {
		if st.lane() != u.lane || ctx.Err() != nil {
			continue
		}
		if st.Why = c.snapshot(ctx, st); st.Why != nil {
			st.Action = carry.Unknown
			clear(c.entered)
		}
	}
	return ctx.Err()
}

// counter counts each chunk once.
type counter struct {
	*usage
	s       *vault.Session
	entered map[seal.ChunkID]bool
	counted map[uint64]bool // by the beginning of the ID
}

func (c counter) snapshot(ctx context.Context, st *Step) error {
	body, err := segments.SnapshotBody(ctx, c.s.Replica, st.Snapshot.Link)
	if err != nil {
		return err
	}
	if meta := c.metas[st.Snapshot.Link.CID]; meta != nil {
		meta.fixed = emptyMeta + int64(len(body.Sealed))
	}
	v, err := c.s.Catalog.Read(ctx, st.Snapshot, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	return carry.Chunks(ctx, v, c.entered, c.chunk)
}

// chunk counts only the newest copy, so what an interrupted run has sent is not planned again.
func (c counter) chunk(kind seal.Kind, id seal.ChunkID) error {
	key := binary.LittleEndian.Uint64(id[:])
	if c.counted[key] {
		return nil
	}
	if len(c.counted) >= mostChunks {
		return errManyChunks
	}
	places, err := c.s.Index.Places(kind, id)
	if err != nil {
		return err
	}
	var newest *segment
	var stored int64
	for _, p := range places {
		if seg := c.byID[p.Segment]; seg != nil && p.Lane == c.lane && (newest == nil || seg.Number > newest.Number) {
			newest, stored = seg, int64(p.Row.Stored)
		}
	}
	if newest == nil { // a borrowed chunk counts for the metadata segment that lists it: it is sent again if that goes
		p, _ := c.s.Index.Own(kind, id, c.lane)
		newest, stored = c.metas[p.Entry], int64(p.Row.Stored)
	}
	if newest == nil {
		return fmt.Errorf("locate chunk %v: %w", id, object.ErrUnknownChunk)
	}
	c.counted[key], newest.live, newest.chunks = true, newest.live+stored, newest.chunks+1
	return nil
}

// numbers returns those of the segments that match.
func (u *usage) numbers(match func(*segment) bool) ledger.Spans {
	var out []int64
	for _, seg := range u.segments {
		if match(seg) {
			out = append(out, seg.Number)
		}
	}
	return ledger.NewSpans(out...)
}

// keptBy returns the numbers of the lane's segments that some snapshots keep.
func (u *usage) keptBy(steps []*Step) (all ledger.Spans) {
	for _, st := range steps {
		all = all.Union(st.refs.Numbers(u.lane))
	}
	return all
}

func (u *usage) keepsAny(st *Step, numbers ledger.Spans) bool {
	return st.refs.Numbers(u.lane).Common(numbers).Count() > 0
}
