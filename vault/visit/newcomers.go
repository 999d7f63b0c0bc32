package visit

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
)

// This file finds the names of the operators that a request would admit.

// mostNewcomers bounds how many of one request are named. The changes count them all.
const mostNewcomers = 20

// newcomersOf asks the network only for an open request that admits an operator.
func (v *Visit) newcomersOf(ctx context.Context, k requests.Case) []requests.Newcomer {
	next, ok := k.Successor(v.Charter())
	if !ok || !k.State.Open() || v.finder.Host == nil {
		return nil
	}
	keys := admittedBy(v.Charter(), next)
	keys = keys[:min(len(keys), mostNewcomers)]
	if len(keys) == 0 {
		return nil
	}
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	if v.participants == nil {
		v.participants, _ = pass.ListOf(ctx, v.finder.Host, v.Charter()) // an open network has none
	}
	if v.participants != nil {
		return listedNewcomers(v.participants, keys)
	}
	return claimedNewcomers(ctx, v.finder.Host, keys)
}

// admittedBy returns the operators that a successor admits or no longer declines, and that its predecessor does not admit.
func admittedBy(before, after ledger.Charter) []ident.PublicKey {
	keys := slices.Clone(after.Admitted)
	for _, m := range after.Members {
		keys = append(keys, m.Operator)
	}
	if after.Follows() {
		keys = append(keys, slices.DeleteFunc(slices.Clone(before.Declined), after.Declines)...)
	}
	slices.SortFunc(keys, ident.PublicKey.Compare)
	return slices.DeleteFunc(slices.Compact(keys), before.Admits)
}

func listedNewcomers(l *network.List, keys []ident.PublicKey) (all []requests.Newcomer) {
	for _, key := range keys {
		n := requests.Newcomer{Key: key}
		if p, ok := l.Participant(key); ok && p.State != network.Removed {
			n.Name, n.Listed = p.Name, true
			if inviter, ok := l.Participant(p.InvitedBy); ok {
				n.InvitedBy = inviter.Name + " (" + inviter.Fingerprint() + ")"
			}
		}
		all = append(all, n)
	}
	return all
}

func claimedNewcomers(ctx context.Context, h *p2p.Host, keys []ident.PublicKey) (all []requests.Newcomer) {
	search := p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	for _, key := range keys {
		search.Operators[key] = nil
	}
	nodes, _ := h.NodesOf(ctx, search) // one that is not found has no name
	for _, key := range keys {
		n := requests.Newcomer{Key: key}
		if i := slices.IndexFunc(nodes, func(node p2p.Node) bool { return node.Certificate.Operator == key }); i >= 0 {
			n.Name = nodes[i].Certificate.Name
		}
		all = append(all, n)
	}
	return all
}

// withNewcomers enters the names of new holders into a list of changes, and who has invited the new operators.
func withNewcomers(changes []Change, newcomers []requests.Newcomer) []Change {
	for _, c := range changes {
		for i, p := range c.After.List {
			at := slices.IndexFunc(newcomers, func(n requests.Newcomer) bool { return n.Key == p.Key })
			if at < 0 {
				continue
			}
			c.After.List[i].InvitedBy = newcomers[at].InvitedBy
			if p.Name == "" {
				c.After.List[i].Name = newcomers[at].Name
			}
		}
	}
	return changes
}
