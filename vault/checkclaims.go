package vault

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// checkClaims opens a part of all chunks that the lanes say they have stored, and
// holds each against its keyed name.
func (s *Session) checkClaims(ctx context.Context, part float64) error {
	for _, lane := range s.DeviceLanes() {
		if err := s.checkLane(ctx, lane, part); err != nil {
			return fmt.Errorf("check claims of lane %s: %w", lane.Short(), err)
		}
	}
	return nil
}

func (s *Session) checkLane(ctx context.Context, lane ident.PublicKey, part float64) error {
	cfg := s.Content.ReaderConfig(nil, s.Holder)
	cfg.Places = func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
		all, err := s.Content.Listed.Places(kind, id)
		return slices.DeleteFunc(all, func(p index.Place) bool { return p.Lane != lane }), err
	}
	r := object.NewReader(cfg)
	defer r.Close()
	n, _, err := s.Content.LoadIndex(ctx, r, lane, s.History.Height(lane))
	if err != nil {
		return err
	}
	for _, l := range s.History.Lanes[lane] {
		if l.Entry.Kind != ledger.KindSnapshot || s.Releases.Segments[n.Metas[l.CID]] {
			continue
		}
		x, err := r.Index(ctx, n.Metas[l.CID])
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			continue // that it cannot be had is told of by the check of its segment
		}
		if err := s.checkIndex(ctx, r, lane, x, part); err != nil {
			return err
		}
	}
	return nil
}

// checkIndex reads chunks of one commit, in the order in which they are stored. What
// is out of reach accuses nobody.
func (s *Session) checkIndex(ctx context.Context, r *object.Reader, lane ident.PublicKey, x seal.Index, part float64) error {
	var rows []byte
	for _, c := range x.Chunks {
		if rand.Float64() >= part {
			continue
		}
		segment := x.Segments[c.Segment].Segment
		if s.Releases.Segments[segment] {
			continue // what a quorum has let go of accuses nobody
		}
		if _, known, err := s.Content.Listed.Segment(segment); segment.Defined() && err == nil && !known {
			s.Content.Accuse(index.Place{Segment: segment, Lane: lane, Row: c.Row}, errNoSegment)
			continue
		}
		if c.Kind == seal.KindTree {
			if _, err := r.Tree(ctx, c.ID); err != nil && ctx.Err() != nil {
				return ctx.Err()
			}
			continue
		}
		rows = snapshot.AppendRow(rows, snapshot.Row{ID: c.ID, Length: int64(c.Plain)})
	}
	for len(rows) > 0 {
		done := 0
		if err := r.Chunks(ctx, rows, func(i int, _ []byte) error { done = i + 1; return nil }); err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		rows = rows[(done+1)*snapshot.RowSize:]
	}
	return nil
}

var errNoSegment = errors.New("no entry has introduced the segment")
