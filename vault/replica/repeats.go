package replica

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
)

// This file holds the rule that members need not show the same receipt for a move. A holder signs
// again whenever a steward asks, so one liar can keep all honest members on different receipts.
//
// SPEC: A client also counts a shard's move if as many members count receipts of one node for it,
// and takes the oldest of their times.

// askForMoves fetches a page of a member's moves.
type askForMoves func(context.Context, ledger.Member, ledger.MovesCursor) (movesPage, error)

// takeRepeats reads a member's moves once more if some of its receipts still lack tellers, and counts those
// shard by shard. It is called once all members were read, so it asks nothing where they agree.
func (rep *Replica) takeRepeats(ctx context.Context, m ledger.Member, need int, hasNews bool, ask askForMoves) (news bool, err error) {
	waiting, at, err := rep.Index.Waiting(m.Node)
	known := index.Cursor(rep.movesKnown(m))
	switch {
	case err != nil || at == known && (!waiting || !hasNews):
		return false, err
	case !waiting:
		return false, rep.Index.Shown(m.Node, known)
	}
	ctx, cancel := context.WithTimeout(ctx, movesLimit)
	defer cancel()
	from, again := ledger.MovesCursor(at), false
	for range maxMovePages {
		page, err := ask(ctx, m, from)
		if err != nil {
			return news, err
		}
		sorted := rep.sortMoves(page.list)
		if sorted.worthless() {
			return news, errMoves
		}
		news = news || len(page.list) > 0
		full, err := rep.countByShard(m, sorted.good, need)
		if err != nil {
			return news, err
		}
		fullOfLate, err := rep.countByShard(m, sorted.late, rep.charter.Faults()+1)
		if err != nil {
			return news, err
		}
		if len(page.list) == 0 && !again {
			return news, rep.Index.Shown(m.Node, known) // what lies behind that is read twice, at worst
		}
		if again = again || full || fullOfLate || sorted.early != nil; !again {
			err = rep.Index.Shown(m.Node, index.Cursor(page.next))
		}
		if err != nil || len(page.list) == 0 {
			return news, err
		}
		from = page.next
	}
	return news, nil
}

// countByShard takes in the moves on which enough members agree, of receipts that do not count as a whole.
// It reports whether some found no room.
func (rep *Replica) countByShard(m ledger.Member, shown []shownMove, need int) (full bool, err error) {
	if len(shown) == 0 {
		return false, nil
	}
	counted, err := rep.Index.Tell(m.Node, namesOf(shown), need)
	if err != nil {
		return false, err
	}
	var members []ident.PublicKey
	for _, other := range rep.charter.Members {
		members = append(members, other.Node)
	}
	var moves []index.Move
	certified := map[[2]ident.PublicKey]index.Holder{}
	for _, l := range shown {
		if !counted[l.claim()] {
			moves, certified[[2]ident.PublicKey{l.cert.Node, l.cert.Operator}] = append(moves, l.moves()...), l.holder()
		}
	}
	agreed, full, err := rep.Index.Show(m.Node, members, moves, need)
	if err != nil || len(agreed) == 0 {
		return full, err
	}
	var holders []index.Holder
	for _, move := range agreed {
		key := [2]ident.PublicKey{move.Node, move.Operator}
		if h, ok := certified[key]; ok {
			holders = append(holders, h)
			delete(certified, key)
		}
	}
	return full, rep.Index.AddMoves(m.Node, index.Cursor(rep.movesKnown(m)), agreed, holders)
}
