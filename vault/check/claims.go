package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/pieces"
	"holdfast/vault"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// checkClaims opens the chosen part of all chunks that the lanes say they have stored, and
// holds each against its keyed name. It leaves out those that were proved with their shards.
func checkClaims(ctx context.Context, s *vault.Session, o Options, h *Health) error {
	for _, lane := range s.Replica.DeviceLanes() {
		if err := checkLane(ctx, s, lane, o, h); err != nil {
			return fmt.Errorf("check claims of lane %s: %w", lane.Short(), err)
		}
	}
	return nil
}

func checkLane(ctx context.Context, s *vault.Session, lane ident.PublicKey, o Options, h *Health) error {
	cfg := s.Content.ReaderConfig(nil, s.Replica.Holder)
	// A read that fails in this machine's index has checked nothing, and says nothing about the lane.
	var failed atomic.Pointer[error]
	note := func(err error) error {
		if err != nil && !errors.Is(err, object.ErrUnknownChunk) {
			failed.CompareAndSwap(nil, &err)
		}
		return err
	}
	cfg.Places = func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
		all, err := s.Content.Listed.Places(kind, id)
		return slices.DeleteFunc(all, func(p index.Place) bool { return p.Lane != lane }), note(err)
	}
	locate := cfg.Locate
	cfg.Locate = func(segment ident.CID) (object.Location, error) {
		l, err := locate(segment)
		return l, note(err)
	}
	listed := map[ident.CID]bool{} // by the commit that is checked: its own copy of a piece is read, and not a later one
	cfg.Prefers = func(segment ident.CID) bool { return listed[segment] }
	r := object.NewReader(cfg)
	defer r.Close()
	links, err := segments.Held(ctx, s.Replica, lane, s.Replica.History.Height(lane))
	if err != nil {
		return err
	}
	step := steps.Begin(ctx, "decrypt", "record", int64(len(links)))
	defer step.End()
	for i, l := range links {
		step.Set(int64(i))
		meta, ok := claimsIn(s, l)
		proved := h.proofs.of(meta)
		isProved := proved != nil && !slices.Contains(proved, false)
		if !ok || isProved {
			continue
		}
		x, err := r.Index(ctx, meta)
		h.noteUnread(meta, err)
		if err == nil {
			clear(listed)
			for _, seg := range x.Segments {
				listed[seg.Segment] = true
			}
			x.Chunks = slices.DeleteFunc(x.Chunks, func(c seal.IndexChunk) bool {
				isProved := int(c.Segment) < len(proved) && proved[c.Segment]
				return isProved || !o.choosesChunkOf(cmp.Or(x.Segments[c.Segment].Segment, meta))
			})
			for segment, err := range checkIndex(pieces.Reading(ctx), s, r, lane, x) {
				h.noteUnread(cmp.Or(segment, meta), err)
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := failed.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// claimsIn returns the metadata segment of an entry that segments.Held has returned, and whether its index is checked.
func claimsIn(s *vault.Session, l history.Link) (meta ident.CID, ok bool) {
	segs, _ := s.Replica.History.Introduced.Get(l)
	meta = segs[len(segs)-1].CID
	return meta, !l.IsBucketCommit() && !s.Replica.Releases.Segments[meta]
}

// noteUnread lists a segment as lost if a read has failed for lack of shards. Its holders may
// have gone away since the shards were checked.
func (h *Health) noteUnread(segment ident.CID, err error) {
	if outOfReach(err) && len(h.Lost) < maxListed && !slices.Contains(h.Lost, segment.String()) {
		h.Lost = append(h.Lost, segment.String())
	}
}

func outOfReach(err error) bool {
	return errors.Is(err, object.ErrOutOfReach) || errors.Is(err, object.ErrLost)
}

// checkIndex reads chunks of one commit, in the order in which they are stored. What is out of
// reach accuses no lane: its error is returned by segment, with the zero CID for the metadata segment.
func checkIndex(ctx context.Context, s *vault.Session, r *object.Reader, lane ident.PublicKey, x seal.Index) map[ident.CID]error {
	var rows []byte
	var segments []ident.CID // of the rows
	unread := map[ident.CID]error{}
	for _, c := range x.Chunks {
		if ctx.Err() != nil {
			break
		}
		segment := x.Segments[c.Segment].Segment
		if s.Replica.Releases.Segments[segment] {
			continue // what a quorum has let go of accuses nobody
		}
		if _, known, err := s.Content.Listed.Segment(segment); segment.Defined() && err == nil && !known {
			s.Content.Accuse(index.Place{Segment: segment, Lane: lane, Row: c.Row}, errNoSegment)
			continue
		}
		if c.Kind == seal.KindTree {
			if _, err := r.Tree(ctx, c.ID); outOfReach(err) {
				unread[segment] = err
			}
			continue
		}
		rows, segments = snapshot.AppendRow(rows, snapshot.Row{ID: c.ID, Length: int64(c.Plain)}), append(segments, segment)
	}
	for len(rows) > 0 && ctx.Err() == nil {
		done := 0
		err := r.Chunks(ctx, rows, func(i int, _ []byte) error { done = i + 1; return nil })
		if done == len(segments) {
			break
		}
		if outOfReach(err) {
			unread[segments[done]] = err
		}
		rows, segments = rows[(done+1)*snapshot.RowSize:], segments[done+1:]
	}
	return unread
}

var errNoSegment = errors.New("no entry has introduced the segment")
