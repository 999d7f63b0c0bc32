package evicting

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/format/eviction"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/holders"
	"holdfast/vault/poll"
)

// Answer is what one node has said.
type Answer = poll.Answer[eviction.Answer]

// Patience waits for half of some nodes, and briefly for the others. Half of the members are enough to speak for a slow node.
func Patience(nodes []ledger.Member, limit time.Duration) poll.Wait {
	return poll.Wait{Enough: (len(nodes) + 1) / 2, Grace: poll.AskGrace, Limit: limit}
}

// Ask asks some nodes at once what they know of a vault's evictions.
func Ask(ctx context.Context, client *ledgerrpc.Client, vault ident.CID, nodes []ledger.Member, wait poll.Wait) []Answer {
	return poll.Gather(ctx, nodes, wait, func(ctx context.Context, m ledger.Member) (eviction.Answer, error) {
		return client.Member(m.Node, ident.Signed{}).Eviction(ctx, vault)
	})
}

// Ends lists the operators that have given notice, or have evicted the vault, the earliest first. A node may have several answers.
//
// SPEC: A node's own answer decides. Without one, its notice counts if h members have heard it.
func Ends(c poll.Council, answers []Answer) (all []holders.End) {
	now, hasAnswered := c.Now(), map[ident.PublicKey]bool{}
	answers = slices.DeleteFunc(slices.Clone(answers), func(a Answer) bool { return a.Err != nil })
	for _, a := range answers {
		hasAnswered[a.Member.Node] = true
		if a.Value.Own.Given() {
			all = append(all, holders.EvictionEnd(a.Member, a.Value.Own, now))
		}
	}
	for from, byMember := range heardBy(c.InForce, answers) {
		if hasAnswered[from.node] || len(byMember) < c.Alarming() {
			continue
		}
		name := holders.NameIn(c.InForce, ledger.NodeCertificate{Operator: from.operator, Name: from.operator.Short()})
		notice := slices.SortedFunc(maps.Values(byMember), graverFirst)[c.Alarming()-1] // liars cannot make it graver
		all = append(all, holders.EvictionEnd(ledger.Member{Operator: from.operator, Name: name}, notice, now))
	}
	return holders.Earliest(all)
}

// sender is a node that has given notice.
type sender struct{ node, operator ident.PublicKey }

// heardBy returns the notices of admitted operators, by the node of each member that has heard one.
func heardBy(ch ledger.Charter, answers []Answer) map[sender]map[ident.PublicKey]eviction.Notice {
	all := map[sender]map[ident.PublicKey]eviction.Notice{}
	for _, a := range answers {
		_, isMember := ch.MemberByNode(a.Member.Node)
		for _, h := range a.Value.Heard {
			if !isMember || !h.Notice.Given() || !ch.Admits(h.Operator) {
				continue
			}
			from := sender{h.Node, h.Operator}
			if all[from] == nil {
				all[from] = map[ident.PublicKey]eviction.Notice{}
			}
			all[from][a.Member.Node] = h.Notice
		}
	}
	return all
}

func graverFirst(a, b eviction.Notice) int {
	switch {
	case a.Evicted == b.Evicted:
		return cmp.Compare(a.Ends, b.Ends)
	case a.Evicted:
		return -1
	}
	return 1
}
