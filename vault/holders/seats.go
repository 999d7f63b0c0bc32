package holders

import (
	"context"
	"encoding/binary"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/placement"
)

// NodesUpPromptly is NodesUp without waiting for nodes that hang, if the others are enough for a commit.
func (s *Selector) NodesUpPromptly(ctx context.Context) []p2p.Node {
	if s.newRollCall(s.sought()) != nil {
		s.Prefetch()
		if nodes, ok := s.nodesPresent(ctx); ok {
			s.Stop()
			return nodes
		}
	}
	return s.NodesUp(ctx)
}

// Seats places the rows of segments that are still to be written, on nodes that are up. A node of before keeps
// its row if it takes shards, is not lost, and leaves its operator within its share. The zero key stands for
// a row that no node can take.
func (s *Selector) Seats(code erasure.Code, before []ident.PublicKey, up []p2p.Node) ([]ident.PublicKey, error) {
	var nonce [16]byte
	if len(before) == 0 && len(up) > code.N { // or else each start would go back to the same nodes
		binary.LittleEndian.PutUint64(nonce[:], uint64(len(s.History.Lanes[s.Device()])))
	}
	p := s.seatPlacer(nonce, up)
	p.code, p.least = code, s.MinShardsOf(code)
	if len(before) != code.N {
		return p.place(0)
	}
	seats := p.keep(before)
	for row := range seats {
		if seats[row].IsZero() {
			seats[row], _ = p.Spare(0, row, nil)
		}
	}
	return seats, nil
}

// SeatCandidates weighs nodes as Seats does.
func (s *Selector) SeatCandidates(nodes []p2p.Node) []placement.Candidate {
	return s.seatPlacer([16]byte{}, nodes).Candidates
}

// seatPlacer gives nothing to the nodes that the members have given up.
func (s *Selector) seatPlacer(nonce [16]byte, nodes []p2p.Node) *Placer {
	p, lost := s.NewPlacer(nonce, nodes), s.Weights.Lost()
	for i, c := range p.Candidates {
		if lost[c.Node] {
			p.Candidates[i].Space = 0
		}
	}
	return p
}

// keep begins segment 0 with those of some holders that may stay.
func (p *Placer) keep(before []ident.PublicKey) []ident.PublicKey {
	kept, placed := make([]ident.PublicKey, len(before)), slices.Repeat([]int{placement.None}, len(before))
	share, rows := placement.Share(p.code, placement.Operators(p.Candidates)), map[ident.PublicKey]int{}
	for row, node := range before {
		i := slices.IndexFunc(p.Candidates, func(c placement.Candidate) bool { return c.Node == node && c.Takes() })
		if i >= 0 && rows[p.Candidates[i].Operator] < share {
			rows[p.Candidates[i].Operator]++
			kept[row], placed[row] = node, i
		}
	}
	p.placed[0] = placed
	return kept
}
