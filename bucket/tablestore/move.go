package tablestore

import (
	"context"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/internal/ident"
)

// This file holds the rule by which seats follow room. A move only proposes seats. The next commit takes them by
// the same two steps as any other change of seats.

// exchangeAfter is how many bytes are written between two draws at least, so a quiet gateway makes few extra commits.
const exchangeAfter = 8 << 20

// RoomFinder is a Ledger that can choose seats by their room.
type RoomFinder interface {
	// RoomierSeats replaces the full seats that have a substitute, and returns all seats.
	RoomierSeats(ctx context.Context, q RoomQuery) []Seat
}

// RoomQuery asks for other seats.
type RoomQuery struct {
	Seating  journal.Seating // in use
	Exchange bool            // one seat that has room may be drawn again
	// Spare asks a node for its room beyond what a seat needs. It is 0 for a node that is full or silent.
	Spare func(ctx context.Context, node ident.PublicKey) int64
}

// move is a change of seats for the sake of room.
type move struct{ from, to []Seat }

// roomFinder returns nil if the seats have nowhere to go. In a store of one's own, each seat is bound to its disk.
func (s *Store) roomFinder() RoomFinder {
	if finder, ok := s.ledger.(RoomFinder); ok && !s.terms.Load().OwnStore {
		return finder
	}
	return nil
}

// proposeMove looks for better seats, and reports whether there are any.
func (e *epoch) proposeMove(ctx context.Context, exchange bool) bool {
	finder, present := e.store.roomFinder(), *e.seating.Load()
	if finder == nil {
		return false
	}
	to := finder.RoomierSeats(ctx, RoomQuery{Seating: present, Exchange: exchange, Spare: e.journal.SpareAt})
	if slices.Equal(to, present.Seats) {
		return false
	}
	e.store.move.Store(&move{present.Seats, to})
	return true
}

// drawSeat comes before a commit. The turn is held.
//
// SPEC: Before a commit, the writer draws one row again if 8 MiB were written since the last draw and no seat is silent.
func (e *epoch) drawSeat(ctx context.Context, st journal.Status) {
	e.undrawn += st.Uncommitted
	switch {
	case e.undrawn < exchangeAfter: // too little was written to be worth a move's second commit
	case len(st.Silent) > 0: // that seat may have to be replaced, which comes before room
	case e.isMoving(): // a draw would replace the move that is proposed
	default:
		e.undrawn = 0
		e.proposeMove(ctx, true)
	}
}

// takeMove returns the move that a commit is to make, or nil. A hurried commit has no time for its two steps.
func (e *epoch) takeMove() *move {
	if e.hurried {
		return nil
	}
	return e.store.move.Load()
}

// endMove follows takeMove. A move that was not made counts as a search in vain, so it causes no commit after commit.
func (e *epoch) endMove(m *move) {
	if m.leaves(e.seating.Load().Seats) {
		e.shortage.inVain.Store(new(time.Now()))
	}
	e.store.move.CompareAndSwap(m, nil)
}

// isMoving reports whether a move from the present seats is proposed or under way.
func (e *epoch) isMoving() bool { return e.store.move.Load().leaves(e.seating.Load().Seats) }

// leaves reports whether a move, which may be nil, begins at these seats.
func (m *move) leaves(seats []Seat) bool { return m != nil && slices.Equal(m.from, seats) }

// seatingAfter is seating, and takes a proposed move if all its old and new seats are still usable.
func (s *Store) seatingAfter(ctx context.Context, before []Seat, m *move) (_ journal.Seating, moved bool, _ error) {
	next, err := s.seating(ctx, before)
	switch {
	case err != nil:
		return next, false, err
	case !m.leaves(before): // there is no move, or it was proposed for seats that have changed since
		return next, false, nil
	case !m.leaves(next.Seats): // a seat must be replaced anyway, which comes before room
		return next, false, nil
	}
	if roomier, err := s.seating(ctx, m.to); err == nil && slices.Equal(roomier.Seats, m.to) {
		return roomier, true, nil
	}
	return next, false, nil
}

// staysPut reports whether an ended log keeps its own seats, although later logs have others. The lane is held.
//
// SPEC: After a move, a log keeps its old seats if those that were left have their whole rows.
func (e *epoch) staysPut(l *journal.Log, next []Seat) bool {
	if !e.moved.leaves(l.Seats) || !slices.Equal(e.moved.to, next) { // the seats have changed for another reason than room
		return false
	}
	rows := e.journal.Rows(l.Start.Log)
	for i, seat := range l.Seats {
		isWhole := slices.ContainsFunc(rows, func(r journal.Row) bool { return r.Index == i && r.Size == l.Size })
		if seat != next[i] && !isWhole { // a node that was left gets no further bytes, so its row would stay short
			return false
		}
	}
	return true
}
