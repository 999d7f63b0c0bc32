package object

import (
	"context"
	"io"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot/pieces"
	"holdfast/vault/index"
)

// This file holds the rule of how pieces are read. They alternate between more segments than the caches hold,
// so those segments go into the spool. Whatever fails here is read like any other chunk.

// spooledAtOnce is how many segments of one call are fetched at once, as far as the caches have buffers.
const spooledAtOnce = 64

// resolveRow looks up the places of a row's data chunk.
//
// SPEC: Of several places of a piece, a reader takes the newest that the snapshot refers to.
func (r *Reader) resolveRow(ctx context.Context, row []byte) (wanted, error) {
	w, err := r.resolve(seal.KindData, seal.ChunkID(row[:32]))
	if err != nil || r.cfg.Prefers == nil || !pieces.IsSmall(int64(plainLen(row))) || !pieces.AreRead(ctx) {
		return w, err
	}
	isListed := func() bool {
		return slices.ContainsFunc(w.places, func(p index.Place) bool { return r.cfg.Prefers(p.Segment) })
	}
	for !isListed() {
		if !r.findMore(&w) {
			return w, nil
		}
	}
	if i := slices.IndexFunc(w.places, r.isPreferred); i > 0 {
		w.places = slices.Concat(w.places[i:i+1], w.places[:i], w.places[i+1:])
	}
	return w, nil
}

func (r *Reader) isPreferred(p index.Place) bool {
	return r.cfg.Prefers(p.Segment) && !r.hasFailed(p.Segment)
}

// mayBeReadElsewhere reports whether a chunk would not be read from its first place if it is a piece.
func (r *Reader) mayBeReadElsewhere(places []index.Place) bool {
	if len(places) < 2 || r.cfg.Prefers == nil || !pieces.IsSmall(int64(places[0].Row.Plain)) {
		return false
	}
	i := slices.IndexFunc(places, r.isPreferred)
	return i > 0 && places[i].Lane == places[0].Lane
}

// hasFailed reports whether a segment could not be brought into the spool.
func (r *Reader) hasFailed(segment ident.CID) bool {
	_, failed := r.unspooled.Load(segment)
	return failed
}

// spoolFor begins to fetch the segments that are worth it, if the rows are of a file with pieces. They stay until release is called.
//
// SPEC: A reader fetches each segment with many wanted pieces once, and keeps it sealed in a temporary file.
func (r *Reader) spoolFor(ctx context.Context, rows []byte) (release func()) {
	if r.cfg.Spool == nil || !pieces.AreRead(ctx) {
		return func() {}
	}
	wants, sealed := r.wantsOf(ctx, rows)
	empty, release := r.cfg.Spool.Claim(wants)
	turns := make(chan struct{}, spooledAtOnce)
	for _, c := range empty {
		// The fetch outlives the call: after a lost piece, the rest of the file is asked for again.
		started := r.spawn(func() {
			turns <- struct{}{}
			defer func() { <-turns }()
			if err := r.fill(context.WithoutCancel(ctx), c, sealed[c.Segment]); err != nil {
				r.unspooled.Store(c.Segment, true)
			}
		})
		if !started {
			c.Abandon()
		}
	}
	return release
}

// wantsOf returns the segments of some rows in the order of their first use, and the sizes of their sections.
// Whole chunks count only for a shared spool, since the next snapshot has most of them too.
func (r *Reader) wantsOf(ctx context.Context, rows []byte) (wants []SpoolWant, sealed map[ident.CID]int64) {
	var order []ident.CID
	costs, sealed, isShared := map[ident.CID]int64{}, map[ident.CID]int64{}, r.cfg.Spool.IsShared()
	for row := range slices.Chunk(rows, rowSize) {
		isPiece := pieces.IsSmall(int64(plainLen(row)))
		if !isPiece && !isShared {
			continue
		}
		w, err := r.resolveRow(ctx, row)
		if err != nil || ctx.Err() != nil {
			break // the call ends at this row
		}
		p := w.places[0]
		if _, known := sealed[p.Segment]; !known {
			order, sealed[p.Segment] = append(order, p.Segment), int64(p.Sealed)
		}
		costs[p.Segment] += int64(p.Row.Stored)
		if isPiece {
			costs[p.Segment] += rangeCost
		}
	}
	for _, segment := range order {
		t, err := r.locate(segment)
		if err == nil && r.maySpool(t, sealed[segment]) {
			wants = append(wants, SpoolWant{Segment: segment, Size: t.size(), Cost: costs[segment], Worth: r.worthOf(t)})
		}
	}
	return wants, sealed
}

func (r *Reader) maySpool(t *target, sealed int64) bool {
	isPossible := sealed >= 0 && sealed <= t.size() && t.size() <= wholeLimit
	return isPossible && !t.ByRanges && !r.hasFailed(t.segment)
}

// worthOf returns the cost of ranges at which a segment is better taken whole.
func (r *Reader) worthOf(t *target) int64 {
	if t.size() <= smallSegment || r.cacheOf(t).has(entryName{segment: t.segment}) {
		return 0
	}
	return t.size() / wholeShare
}

// fill fetches a segment through the cache, whose buffers bound the memory, and hands its section to the spool.
func (r *Reader) fill(ctx context.Context, c *SpooledCopy, sealed int64) error {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		c.Abandon()
		return err
	}
	defer leave()
	t, err := r.locate(c.Segment)
	if err != nil {
		c.Abandon()
		return err
	}
	e, release, err := r.whole(ctx, t.early())
	if err != nil {
		c.Abandon()
		return err
	}
	defer release()
	r.cacheOf(t).serve(e, sealed)
	return c.Fill(e.sealed[:sealed], func(src io.ReaderAt, size int64) (*seal.Section, error) { return r.open(t, src, size) })
}
