package repair

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// This file holds what a steward does, and a member allows, for holders that drain in part.

// mostHandovers is how many offered shards one plan finds a taker for. A holder can offer millions.
const mostHandovers = 1 << 12

// offered lists the rows of a segment that their holders offer.
func (p *planner) offered(s custody.Segment) (rows []int) {
	if len(p.Partial) == 0 {
		return nil
	}
	for row, h := range s.Held {
		isKnown := h != custody.Nowhere && h < len(p.holders)
		if isKnown && p.Partial.Offers(p.holders[h].Node, s.CID) {
			rows = append(rows, row)
		}
	}
	return rows
}

// nextHandover returns the move that a segment may make, of which no row is missing.
func (p *planner) nextHandover(s custody.Segment) (placement.Handover, bool) {
	if len(p.Partial) == 0 || !p.well(s) {
		return placement.Handover{}, false
	}
	return placement.NextHandover(s, p.nodes, p.placed(s), p.Partial)
}

// considerOffers is consider for a whole segment.
func (p *planner) considerOffers(s custody.Segment, out *Outlook) (concern, bool) {
	if len(p.offered(s)) == 0 {
		return concern{}, false
	}
	out.Offered++
	isMine := p.Me.IsZero() || Mover(s.CID, p.Stewards).Operator == p.Me
	if !isMine || p.handovers == mostHandovers {
		return concern{}, false
	}
	move, ok := p.nextHandover(s)
	if !ok {
		return concern{}, false
	}
	p.handovers++
	return concern{segment: s, life: life(s.Code.N, s.Code.K), move: true, handover: []Place{{move.Row, p.nodes[move.To].Node}}}, true
}

// Mover returns the steward that moves a segment's offered shards; the zero value if none can. Two stewards that
// have heard of different offers could make two moves, each of which is harmless only without the other.
//
// SPEC: Only the first-ranked member that knows partial drains moves it, and no other steps in.
func Mover(segment ident.CID, stewards []Steward) Steward {
	ranked := Order(segment, stewards)
	if i := slices.IndexFunc(ranked, func(s Steward) bool { return !s.IgnoresPartial }); i >= 0 {
		return ranked[i]
	}
	return Steward{}
}

// handedTo lists the offered row that an operator may take of a whole segment. Such rows have no later turns.
func (p *planner) handedTo(s custody.Segment, by ident.PublicKey) []int {
	if move, ok := p.nextHandover(s); ok && p.nodes[move.To].Operator == by {
		return []int{move.Row}
	}
	return nil
}
