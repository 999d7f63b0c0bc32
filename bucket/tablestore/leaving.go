package tablestore

import (
	"context"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// leaverAttempts is how many attempts at one commit sweep for leaving nodes, so that this cannot make it fail for long.
const leaverAttempts = 3

// sweepLeaving returns segments for the beginnings of rows that leaving nodes have of a commit's logs. Such a node
// takes neither the rest of its row nor the whole one, so the log's own segment cannot cover its file.
//
// SPEC: What a leaving node has of an incomplete row is swept by the commit that closes the log.
func (w *sweeper) sweepLeaving(ctx context.Context, s *Store, closer *journal.Closer, ended []*journal.Log, seating journal.Seating) (swept []Closed) {
	if w.after != closer.After {
		w.after, w.attempts = closer.After, 0
	}
	if w.attempts++; w.attempts > leaverAttempts {
		return nil
	}
	w.renewAllowances(s.now())
	for _, l := range ended {
		for row, seat := range l.Seats {
			if !slices.Contains(closer.Leaving, seat.Node) {
				continue
			}
			f, found := closer.FileOf(ctx, l, row)
			if found && f.Size < l.Size && w.allow(seat.Node, f.Size) {
				swept = sweepFile(ctx, closer, swept, heldFile{seat.Node, f}, seating)
			}
		}
	}
	return swept
}

// heldFile is a log's file at a node.
type heldFile struct {
	node ident.PublicKey
	logs.File
}
