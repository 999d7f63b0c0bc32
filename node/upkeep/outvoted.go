package upkeep

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/members"
	"holdfast/node/repair"
)

// This file holds how a member gives up a placement that only it counts.
//
// Members can differ about whose turn it is, so one may count a receipt that the others have refused. If that receipt is
// the newest, it hides the others' holder here. Its signer drops the copy, since a quorum names another node. Rebuilding the
// shard there would repeat that for ever. A new receipt of the quorum's holder ends it.
//
// SPEC: If q other members place a missing shard with another node that serves, the steward takes that node as the new holder.

// followQuorum redirects the rows of some tasks that are missing only by this member's ledger.
func (s *survey) followQuorum(ctx context.Context, in seen, tasks []repair.Task) {
	var names []ledger.ShardName
	taskOf := map[ident.CID]*repair.Task{}
	for i, t := range tasks {
		missing := in.audited.Lost(in.custody, t.Segment.CID)
		for _, to := range t.To {
			if slices.Contains(missing, to.Row) {
				names, taskOf[t.Segment.CID] = append(names, ledger.ShardName{Segment: t.Segment.CID, Index: int64(to.Row)}), &tasks[i]
			}
		}
	}
	if names = names[:min(len(names), ledger.MaxNames)]; len(names) == 0 {
		return
	}
	charter := in.chain.Current()
	answers, agreed := s.askPlaced(ctx, charter, names), s.Takeover.AgreedOn(charter.ID())
	agreed.Elsewhere = map[custody.Shard]ident.PublicKey{}
	for i, name := range names {
		t, row := taskOf[name.Segment], int(name.Index)
		node, isAgreed := ledger.Moved(charter, answers, i)
		if !isAgreed || node == in.custody.Holders()[t.Segment.Held[row]].Node {
			continue
		}
		if operator, serves := s.serving(charter, node); serves {
			agreed.Elsewhere[custody.Shard{Segment: name.Segment, Index: row}] = operator
			redirect(t, row, node)
		}
	}
	s.Takeover.Agree(charter.ID(), agreed)
}

// askPlaced returns where the other members place some shards. Repairs wait for it, so it is brief.
func (s *survey) askPlaced(ctx context.Context, charter ledger.Charter, names []ledger.ShardName) (all []ledger.Placed) {
	ctx, cancel := context.WithTimeout(ctx, electLimit)
	defer cancel()
	for _, a := range members.AskAll(ctx, s.others(charter), func(ctx context.Context, m ledger.Member) (ledger.Placed, error) {
		return s.placedBy(ctx, charter, m, names)
	}) {
		all = append(all, a.Value)
	}
	return all
}

// serving returns the operator of a node that may be asked for a receipt.
func (s *survey) serving(charter ledger.Charter, node ident.PublicKey) (operator ident.PublicKey, serves bool) {
	for _, n := range s.up() {
		n.Space = 1 // it needs none for a shard that it holds
		if c := n.Certificate; c.Node == node && charter.Admits(c.Operator) && s.room(charter.ID(), n) > 0 {
			return c.Operator, true
		}
	}
	return operator, false
}

// redirect gives a row of a task to a node that has not lost it.
func redirect(t *repair.Task, row int, node ident.PublicKey) {
	isRow := func(other int) bool { return other == row }
	t.To[slices.IndexFunc(t.To, func(to repair.Place) bool { return to.Row == row })].Node = node
	t.Back, t.Unread = slices.DeleteFunc(t.Back, isRow), slices.DeleteFunc(t.Unread, isRow)
}
