package journal

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// seatNeeds returns the room below which a seat is full. The lock is held.
//
// SPEC: A seat is **full** if it lacks the room for one more log besides what content must leave.
func (w *Writer) seatNeeds() int64 {
	return w.left(RoomForContent) + max(w.logLimit(), w.batch.need())/int64(w.bench.K)
}

// HasFullSeat reports whether a seat that answers is full. That is so before any content is refused.
func (w *Writer) HasFullSeat() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	b, needs := w.bench, w.seatNeeds()
	return b.answers() && slices.ContainsFunc(b.queues, func(q *queue) bool { return q.answers() && w.roomAt(b, q.row) < needs })
}

// SpareAt returns the room that a node has beyond that of a full seat, or 0. It asks a node that has no seat.
func (w *Writer) SpareAt(ctx context.Context, node ident.PublicKey) int64 {
	w.mu.Lock()
	b, needs, room := w.bench, w.seatNeeds(), int64(0)
	row := slices.IndexFunc(b.Seats, func(s Seat) bool { return s.Node == node })
	if row >= 0 {
		room = w.roomAt(b, row)
	}
	w.mu.Unlock()
	if row < 0 && w.Fresh() { // a writer without its lease must not seem alive to a standby
		room = w.askRoom(ctx, node)
	}
	return max(room-needs, 0)
}

func (w *Writer) askRoom(ctx context.Context, node ident.PublicKey) int64 {
	ctx, cancel := context.WithTimeout(ctx, callTime/2)
	defer cancel()
	query := w.pingQuery()
	query.Writer = true
	listing, err := w.cfg.Holders(node).List(ctx, query)
	if err != nil {
		return 0
	}
	return min(max(listing.Room, 0), mostRoom)
}

// pingQuery lists no files.
func (w *Writer) pingQuery() logs.Query {
	return logs.Query{From: logs.Name{Lane: w.cfg.Key.Public(), Epoch: logs.MaxNumber, Number: 1}}
}

// FreeAtRefusal estimates a holder's free space at which content is refused, for logs of so many bytes in all.
// A holder reports half of its free space as room, since it needs as much again to close the logs.
func FreeAtRefusal(k int, all int64, reserve func(Extent) Reserve) int64 {
	largest := min(logSize, all/8) + fullBatch
	room := RoomForContent.least() + (reserve(Extent{all, largest})[RoomForContent]+fullBatch)/int64(k)
	return 2 * room
}
