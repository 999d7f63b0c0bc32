package segments

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"holdfast/erasure"
	"holdfast/ledger/custody"
	"holdfast/vault/index"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Custody says who holds what of the vault: every segment that the entries introduce and
// nobody has let go of, where its shards are now. It is what the ledger says, as of the
// last Sync; whether the holders have it is asked by Status. Bodies that it needs for
// that and lacks are read from the members.
func Custody(ctx context.Context, rep *replica.Replica) (*custody.Map, error) {
	rep.Flush()
	entries, err := introducing(ctx, rep)
	if err != nil {
		return nil, fmt.Errorf("list segments: %w", err)
	}
	m := custody.New()
	for _, member := range rep.Charter().Members { // whether it holds anything yet or not
		m.Holder(custodian(holderOf(rep, member.Node)))
	}
	numbers := make([]int, len(rep.History.Introduced.Nodes))
	for i, node := range rep.History.Introduced.Nodes {
		numbers[i] = m.Holder(custodian(holderOf(rep, node)))
	}
	half := len(entries) / 2 // two processors are enough
	m.Fill(placed(rep, entries[:half], numbers), placed(rep, entries[half:], numbers))
	return m, moveIn(rep, m)
}

// introducing returns the rows of the entries that hold something, lane by lane.
func introducing(ctx context.Context, rep *replica.Replica) ([]history.Introduced, error) {
	if err := readLeftovers(ctx, rep); err != nil {
		return nil, err
	}
	entries := make([]history.Introduced, 0, len(rep.History.Introduced.Entries))
	for _, lane := range rep.DeviceLanes() {
		links := rep.History.Lanes[lane]
		for i := range links {
			if in, known := rep.History.Introduced.Entries[links[i].CID]; known {
				entries = append(entries, in)
			}
		}
	}
	return entries, nil
}

// placed yields the segments that entries introduce and nobody has let go of, as their
// entries place them. Numbers are those that a map has given to the nodes that the rows
// count. The holders of a segment are valid until the next one.
func placed(rep *replica.Replica, entries []history.Introduced, numbers []int) iter.Seq[custody.Segment] {
	released := rep.Releases.Segments
	return func(yield func(custody.Segment) bool) {
		var held [erasure.MaxShards]int
		for _, in := range entries {
			for rows := in.Rows; len(rows) > 0; {
				var row history.PlacedRow
				row, rows = history.NextRow(rows)
				code := erasure.Code{K: row.K, N: row.Shards()}
				if !code.Valid() || row.Size < 1 || row.Size > erasure.MaxSegment || released[row.Segment] {
					continue // of what is not valid no member certifies one
				}
				row.Holders(held[:code.N], numbers)
				if !yield(custody.Segment{CID: row.Segment, Code: code, RowSize: code.RowSize(row.Size), Held: held[:code.N]}) {
					return
				}
			}
		}
	}
}

func custodian(h index.Holder) custody.Holder {
	return custody.Holder{Node: h.Node, Operator: h.Operator, Zone: h.Zone}
}

// moveIn brings a map up to where the shards are now.
func moveIn(rep *replica.Replica, m *custody.Map) error {
	var moves []index.Move
	for move, err := range rep.Index.Moves() {
		if err != nil {
			return fmt.Errorf("look up where shards are now: %w", err)
		}
		if len(moves) > 0 && moves[0].Segment != move.Segment {
			moveSegment(rep, m, moves)
			moves = moves[:0]
		}
		moves = append(moves, move)
	}
	if len(moves) > 0 {
		moveSegment(rep, m, moves)
	}
	return nil
}

func moveSegment(rep *replica.Replica, m *custody.Map, moves []index.Move) {
	seg, ok := m.Find(moves[0].Segment)
	if !ok {
		return // it is released, or its entry is not here
	}
	before := slices.Clone(seg.Held)
	settleMoves(rep, m, seg.Held, moves, seg.Code.K)
	for shard, h := range seg.Held {
		if h != before[shard] {
			m.Move(seg.CID, shard, h)
		}
	}
}
