package bucketvault

import (
	"context"
	"crypto/rand"
	"slices"

	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/placement"
	"holdfast/vault/local"
)

var _ tablestore.RoomFinder = (*Vault)(nil)

// RoomierSeats implements tablestore.RoomFinder. It waits for the network without the lock, which reads need.
func (v *Vault) RoomierSeats(ctx context.Context, q tablestore.RoomQuery) []tablestore.Seat {
	up := v.findNodes(ctx, q)
	hasNoSeat := func(n p2p.Node) bool {
		return !slices.ContainsFunc(q.Seating.Seats, func(s tablestore.Seat) bool { return s.Node == n.Certificate.Node })
	}
	if !slices.ContainsFunc(up, hasNoSeat) {
		return q.Seating.Seats
	}
	up = fan.Map(up, local.MaxGreeted, func(n p2p.Node) p2p.Node {
		n.Space = min(n.Space, q.Spare(ctx, n.Certificate.Node))
		return n
	})
	return chooseSeats(q, v.weigh(up, q.Seating.Seats))
}

// findNodes also looks for servers that were added a moment ago, if a seat is full.
func (v *Vault) findNodes(ctx context.Context, q tablestore.RoomQuery) []p2p.Node {
	v.mu.Lock()
	host, search := v.session.Replica.Host, v.session.Holders.AllSought()
	search.Enough, search.Anew = v.session.Replica.Charter().Quorum(), !q.Exchange
	v.mu.Unlock()
	up, _ := host.NodesOf(ctx, search) // without nodes the seats stay
	return up
}

// weigh returns the candidates for seats. A seat that is down is among them, since it counts for its operator and zone.
func (v *Vault) weigh(up []p2p.Node, seats []tablestore.Seat) []placement.Candidate {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.noteZones(up)
	var seated []p2p.Node
	for _, s := range seats {
		seated = append(seated, p2p.Node{Certificate: ledger.NodeCertificate{Node: s.Node, Operator: s.Operator, Zone: v.Zone(s)}})
	}
	return v.session.Holders.SeatCandidates(p2p.Union(up, seated))
}

// SPEC: While a full seat can be replaced, no other is exchanged.
func chooseSeats(q tablestore.RoomQuery, nodes []placement.Candidate) []tablestore.Seat {
	seats := slices.Clone(q.Seating.Seats)
	placed := make([]int, len(seats))
	for row, s := range seats {
		placed[row] = slices.IndexFunc(nodes, func(c placement.Candidate) bool { return c.Node == s.Node })
	}
	var seed [32]byte
	_, _ = rand.Read(seed[:]) // it never fails
	next := placement.LeaveFull(seed, q.Seating.Code(), nodes, placed)
	if q.Exchange && slices.Equal(next, placed) {
		next = placement.Exchange(seed, q.Seating.Code(), nodes, placed)
	}
	for row, i := range next {
		if i != placement.None {
			seats[row] = tablestore.Seat{Node: nodes[i].Node, Operator: nodes[i].Operator}
		}
	}
	return seats
}
