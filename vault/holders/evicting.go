package holders

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/poll"
)

// EvictionAnswer is what one node has said.
type EvictionAnswer = poll.Answer[eviction.Answer]

// EvictionPatience waits for half of some nodes, and briefly for the others. Half of the members are enough to speak for a slow node.
func EvictionPatience(nodes []ledger.Member, limit time.Duration) poll.Wait {
	return poll.Wait{Enough: (len(nodes) + 1) / 2, Grace: poll.AskGrace, Limit: limit}
}

// AskEvictions asks some nodes at once what they know of a vault's evictions.
func AskEvictions(ctx context.Context, client *ledgerrpc.Client, vault ident.CID, nodes []ledger.Member, wait poll.Wait) []EvictionAnswer {
	return poll.Gather(ctx, nodes, wait, func(ctx context.Context, m ledger.Member) (eviction.Answer, error) {
		return client.Member(m.Node, ident.Signed{}).Eviction(ctx, vault)
	})
}

// EvictionEnds lists the operators that have given notice, or have evicted the vault, the earliest first. A node may have several answers.
//
// SPEC: A node's own answer decides. Without one, its notice counts if h members have heard it.
func EvictionEnds(c poll.Council, answers []EvictionAnswer) (all []End) {
	now, hasAnswered := c.Now(), map[ident.PublicKey]bool{}
	answers = slices.DeleteFunc(slices.Clone(answers), func(a EvictionAnswer) bool { return a.Err != nil })
	for _, a := range answers {
		hasAnswered[a.Member.Node] = true
		if a.Value.Own.Given() {
			all = append(all, EvictionEnd(a.Member, a.Value.Own, now))
		}
	}
	for from, byMember := range heardBy(c.InForce, answers) {
		if hasAnswered[from.node] || len(byMember) < c.Alarming() {
			continue
		}
		name := NameIn(c.InForce, ledger.NodeCertificate{Operator: from.operator, Name: from.operator.Short()})
		notice := slices.SortedFunc(maps.Values(byMember), graverFirst)[c.Alarming()-1] // liars cannot make it graver
		all = append(all, EvictionEnd(ledger.Member{Operator: from.operator, Name: name}, notice, now))
	}
	return Earliest(all)
}

// sender is a node that has given notice.
type sender struct{ node, operator ident.PublicKey }

// heardBy returns the notices of admitted operators, by the node of each member that has heard one.
func heardBy(ch ledger.Charter, answers []EvictionAnswer) map[sender]map[ident.PublicKey]eviction.Notice {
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
