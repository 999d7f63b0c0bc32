//go:build slow

package bucketvault_test

import (
	"context"
	"slices"
	"testing"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

func TestAFullSeatGoesToItsOperatorsNewServer(t *testing.T) {
	m, ctx := newWorld(t, 4, nil), t.Context()
	g := m.gateway(true)
	full := g.seats[0]
	q := tablestore.RoomQuery{Seating: journal.Seating{K: 2, Faults: 1, Seats: g.seats}}
	q.Spare = func(_ context.Context, node ident.PublicKey) int64 {
		if node == full.Node {
			return 0
		}
		return 1 << 30
	}
	seats := g.RoomierSeats(ctx, q)
	if !slices.Equal(seats, g.seats) {
		t.Fatalf("without a substitute, %v become %v", g.seats, seats)
	}
	must(m.net.Add(ctx, m.net.OperatorOf(m.nameOf(full))))(t)
	eventually(t, "the new server has a seat", func() bool {
		seats = g.RoomierSeats(ctx, q)
		return seats[0] != full
	})
	if seats[0].Operator != full.Operator || !slices.Equal(seats[1:], g.seats[1:]) {
		t.Errorf("%v become %v", g.seats, seats)
	}
	g.seats = seats
	g.awaitSeats(func(kept []tablestore.Seat) bool { return slices.Equal(kept, seats) })
}
