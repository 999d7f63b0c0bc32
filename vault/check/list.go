package check

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/vault"
	"holdfast/vault/index"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file lists the segments of a check, which are too many to be held with their descriptors.

const (
	segmentsAtOnce  = 1 << 10
	confirmedAtOnce = 256 // entries between two reports of progress
)

// checklist is every segment that the ledger names and no release has taken.
type checklist struct {
	session *vault.Session
	entries []history.Link // that introduce them, lane by lane
	count   int
	bytes   float64 // of all shards
}

func newChecklist(ctx context.Context, s *vault.Session, h *Health) (*checklist, error) {
	list := &checklist{session: s}
	s.Replica.Flush()
	for _, lane := range s.Replica.DeviceLanes() {
		h.Entries += int(s.Replica.History.Height(lane))
		if err := confirmLane(ctx, s, lane); err != nil {
			return nil, fmt.Errorf("list segments: %w", err)
		}
		held, err := segments.Held(ctx, s.Replica, lane, s.Replica.History.Height(lane))
		if err != nil {
			return nil, fmt.Errorf("list segments: %w", err)
		}
		s.Replica.FetchBodies(ctx, held)
		list.entries = append(list.entries, held...)
	}
	for row := range list.rows {
		code := erasure.Code{K: row.K, N: row.Shards()}
		list.count++
		if code.Valid() {
			list.bytes += float64(code.RowSize(row.Size)) * float64(code.N)
		}
	}
	return list, nil
}

func confirmLane(ctx context.Context, s *vault.Session, lane ident.PublicKey) error {
	step := steps.Begin(ctx, "confirm", "record", s.Replica.History.Height(lane))
	defer step.End()
	for some := range slices.Chunk(s.Replica.History.Lanes[lane], confirmedAtOnce) {
		if err := s.Replica.ConfirmBodies(ctx, some); err != nil {
			return err
		}
		step.Add(int64(len(some)))
	}
	return nil
}

// rows yields the segments as the history has them. It reads nothing.
func (c *checklist) rows(yield func(history.PlacedRow) bool) {
	for _, l := range c.entries {
		for rest := c.session.Replica.History.Introduced.Entries[l.CID].Rows; len(rest) > 0; {
			var row history.PlacedRow
			if row, rest = history.NextRow(rest); !c.session.Replica.Releases.Segments[row.Segment] && !yield(row) {
				return
			}
		}
	}
}

// batches yields the segments with their descriptors and their present holders. A batch is valid until the next one,
// and nothing follows an error.
func (c *checklist) batches(ctx context.Context) iter.Seq2[[]index.Segment, error] {
	return func(yield func([]index.Segment, error) bool) {
		var batch []index.Segment
		for _, l := range c.entries {
			segs, err := segments.Described(ctx, c.session.Replica, l)
			if err != nil {
				yield(nil, fmt.Errorf("list segments: %w", err))
				return
			}
			for _, seg := range segs {
				if !c.session.Replica.Releases.Segments[seg.CID] {
					batch = append(batch, seg)
				}
				if len(batch) < segmentsAtOnce {
					continue
				}
				if !yield(batch, nil) {
					return
				}
				batch = batch[:0]
			}
		}
		yield(batch, nil)
	}
}
