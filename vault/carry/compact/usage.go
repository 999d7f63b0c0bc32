package compact

import (
	"context"
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Sizes for the estimate, in bytes.
const (
	chunkRow  = 48      // of a chunk, in its section's directory and again in the index part
	emptyMeta = 4 << 10 // of a metadata segment without its sealed snapshot
)

// segment is one that is not released.
type segment struct {
	CID, Entry ident.CID // as in index.Segment
	Meta       bool
	Number     int64

	size, held   int64   // sealed, and on all nodes together
	live, chunks int64   // stored bytes and number of the needed chunks whose newest copy it has
	fixed        int64   // what a metadata segment takes for a snapshot that stays
	counted      extents // of those chunks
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
	s.Replica.Flush()
	links, err := segments.Held(ctx, s.Replica, lane, s.Replica.History.Height(lane))
	if err != nil {
		return nil, err
	}
	links = slices.DeleteFunc(links, history.Link.IsBucketCommit) // a gateway compacts its logs itself
	u := &usage{lane: lane, code: s.Replica.Charter().Coded(), byID: map[ident.CID]*segment{}, metas: map[ident.CID]*segment{}}
	for _, l := range links {
		u.addEntry(l.CID, s.Replica.History.Introduced.Entries[l.CID], s.Replica.Releases.Segments)
	}
	return u, loadIndex(ctx, s, links)
}

func (u *usage) addEntry(entry ident.CID, in history.Introduced, released map[ident.CID]bool) {
	for rest, number := in.Rows, in.First; len(rest) > 0; number++ {
		var row history.PlacedRow
		if row, rest = history.NextRow(rest); released[row.Segment] {
			continue
		}
		code := erasure.Code{K: row.K, N: row.Shards()}
		seg := &segment{CID: row.Segment, Entry: entry, Meta: len(rest) == 0, Number: number, size: row.Size, held: code.RowSize(row.Size) * int64(code.N)}
		u.segments, u.byID[seg.CID] = append(u.segments, seg), seg
		if seg.Meta {
			u.metas[entry] = seg
		}
	}
}

// loadedAtOnce is of how many entries the segments are in memory while the index takes their chunks in.
const loadedAtOnce = 128

// loadIndex has the index know the chunks of some entries. A part that is out of reach shows later, as a missing chunk.
func loadIndex(ctx context.Context, s *vault.Session, links []history.Link) error {
	reader := s.Content.Reader(nil)
	defer reader.Close()
	links = slices.DeleteFunc(links, func(l history.Link) bool {
		done, _ := s.Replica.Index.Done(l.CID) // LoadParts meets the same fault
		return done
	})
	step := steps.Begin(ctx, "index", "record", int64(len(links)))
	defer step.End()
	for some := range slices.Chunk(links, loadedAtOnce) {
		if _, _, err := s.Content.LoadParts(ctx, reader, some); err != nil {
			return fmt.Errorf("read the index: %w", err)
		}
		step.Add(int64(len(some)))
	}
	return nil
}

// measure reads the trees of the lane's movable snapshots. One that cannot be read becomes Unknown.
func (u *usage) measure(ctx context.Context, s *vault.Session, steps []*Step) error {
	c := newCounter(ctx, u, s)
	defer c.step.End()
	for _, st := range with(steps, movable) {
		if st.lane() != u.lane || ctx.Err() != nil {
			continue
		}
		if st.Why = c.snapshot(ctx, st); st.Why != nil {
			st.Action = carry.Unknown
			c.lister = &carry.Lister{}
		}
	}
	return ctx.Err()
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
