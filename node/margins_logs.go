package node

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/placement/margin"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

// This file holds how the logs of a gateway that is gone count for a member's margin, until they have healed.
//
// SPEC: A member that has abandoned a log counts each member of that time that is lost as one of its seats, until k of the rows that it has are each with more than f other members.

// weighLogs lowers a vault's margin to that of this node's abandoned logs. It returns the members that these miss.
func (n *Node) weighLogs(p *volume.Stores, r margin.Report, vault ident.CID, lasting margin.Losses) (_ margin.Report, lost []lostNode) {
	for _, t := range p.Logs.Tails(vault) {
		if !t.Abandoned {
			continue
		}
		then, isOpen := charterOfTail(p, vault, t)
		now, err := p.Member.Charter(vault)
		if !isOpen || err != nil {
			continue
		}
		code := then.Coded()
		here, healed := n.logs.Rows(context.Background(), p, now, t)
		if healed >= code.K {
			continue
		}
		var missed []lostNode
		for _, m := range then.Members {
			_, votes := now.MemberByNode(m.Node)
			isReplaced := !votes && n.host.PathTo(m.Node) == p2p.NoPath
			if isReplaced || slices.Contains(lasting.Down, m.Node) {
				missed = append(missed, lostNode{node: m.Node, name: m.Name, isDown: true})
			}
		}
		seats := len(missed)
		if here >= code.K { // the write lasts as long as this node
			seats = min(seats, code.N-code.K)
		}
		r = r.WithLog(then, seats)
		lost = append(lost, missed...)
	}
	return r, lost
}

// charterOfTail returns the charter of the bucket commit that a tail follows. It reports false if another has come since:
// the tail is then a leftover.
func charterOfTail(p *volume.Stores, vault ident.CID, t logstore.Tail) (_ ledger.Charter, isOpen bool) {
	heads, _ := p.Member.LaneHeads(vault) // without them no commit is found
	var newest ident.CID
	for _, head := range heads {
		for b, err := range p.Member.BackupsFrom(vault, head) {
			isLater := b.Time.After(t.Written())
			if err != nil {
				return ledger.Charter{}, false
			}
			if !isLater && head.Lane != t.Lane {
				break
			}
			if !logs.IsCommitSource(b.Source) {
				continue
			}
			if isLater {
				return ledger.Charter{}, false
			}
			newest = b.Entry
			break
		}
	}
	chain, err := p.Member.Chain(vault)
	if err != nil {
		return ledger.Charter{}, false
	}
	link, err := p.Member.Entry(vault, newest)
	if err != nil {
		return ledger.Charter{}, false
	}
	entry, _, err := chain.Verify(link)
	return chain.Under(t.Lane, entry.Height), err == nil
}
