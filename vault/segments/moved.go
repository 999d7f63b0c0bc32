package segments

import (
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/vault/index"
	"holdfast/vault/replica"
)

// MoveTo brings segments, as their entries place them, up to where their shards are now.
func MoveTo(rep *replica.Replica, segs []index.Segment) error {
	if len(segs) <= fewSegments {
		return moveEach(rep, segs)
	}
	at := make(map[ident.CID]int, len(segs))
	moved := map[int][]index.Move{}
	for m, err := range rep.Index.Moves() {
		if err != nil {
			return fmt.Errorf("look up where shards are now: %w", err)
		}
		if len(at) == 0 { // most vaults have no moves
			for i, seg := range segs {
				at[seg.CID] = i
			}
		}
		if i, ok := at[m.Segment]; ok {
			moved[i] = append(moved[i], m)
		}
	}
	for i, moves := range moved {
		segs[i].Nodes = PlacedNow(rep, segs[i].Nodes, moves, DataRows(rep, segs[i]))
	}
	return nil
}

// fewSegments is how many segments are looked up one by one, in place of a pass over all moves.
const fewSegments = 32

func moveEach(rep *replica.Replica, segs []index.Segment) error {
	for i, seg := range segs {
		moves, err := rep.Index.MovesOf(seg.CID)
		if err != nil {
			return fmt.Errorf("look up where shards are now: %w", err)
		}
		if len(moves) > 0 {
			segs[i].Nodes = PlacedNow(rep, seg.Nodes, moves, DataRows(rep, seg))
		}
	}
	return nil
}

// DataRows returns the k of a segment, which may come without its descriptor.
func DataRows(rep *replica.Replica, seg index.Segment) int {
	if known, ok, err := rep.Index.Segment(seg.CID); len(seg.Descriptor) == 0 && ok && err == nil {
		seg = known
	}
	if d, err := erasure.ParseDescriptor(seg.Descriptor); err == nil {
		return int(d.K)
	}
	return rep.Charter().Coded().K
}

// PlacedNow returns who holds the shards of a segment that its entry gave to nodes, by
// what was moved since. Which moves count is custody's rule, the members' as well as ours:
// nobody draws all shards of a segment to himself by signing that he has them.
func PlacedNow(rep *replica.Replica, nodes []ident.PublicKey, moves []index.Move, k int) []ident.PublicKey {
	m := custody.New()
	held := make([]int, len(nodes))
	for shard, node := range nodes {
		if held[shard] = custody.Nowhere; !node.IsZero() {
			held[shard] = m.Holder(custodian(holderOf(rep, node)))
		}
	}
	settleMoves(rep, m, held, moves, k)
	out := make([]ident.PublicKey, len(held))
	for shard, h := range held {
		if h != custody.Nowhere {
			out[shard] = m.Holders()[h].Node
		}
	}
	return out
}

// settleMoves brings the holders of a segment, by their numbers in a map, up to what was
// moved.
func settleMoves(rep *replica.Replica, m *custody.Map, held []int, moves []index.Move, k int) {
	claims := make([]custody.Claim, len(moves))
	for i, move := range moves {
		by := custody.Holder{Node: move.Node, Operator: move.Operator, Zone: holderOf(rep, move.Node).Zone}
		claims[i] = custody.Claim{Index: move.Shard, Holder: m.Holder(by), Time: move.Time, Receipt: move.Receipt}
	}
	m.Settle(held, claims, rep.Chain().Share(erasure.Code{K: k, N: len(held)}))
}

// holderOf returns whose node it is: by the charter, or by the certificates that came
// with receipts. Of a node that nothing is known of the operator is the node itself.
func holderOf(rep *replica.Replica, node ident.PublicKey) index.Holder {
	known, ok := rep.History.Holders.Get(node)
	if m, is := rep.Charter().MemberByNode(node); is && (!ok || known.Operator != m.Operator) {
		return index.Holder{Node: node, Operator: m.Operator, Zone: m.Zone}
	}
	if !ok {
		return index.Holder{Node: node, Operator: node}
	}
	return known
}

// OperatorOf returns whose node it is.
func OperatorOf(rep *replica.Replica, node ident.PublicKey) ident.PublicKey {
	return holderOf(rep, node).Operator
}
