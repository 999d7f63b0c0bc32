package p2p

import (
	"context"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
)

// maxUnanswered bounds the records that one call of Unanswered looks up.
const maxUnanswered = 64

// Unanswered returns the nodes that earlier searches have heard of and that are not among those that
// answered, as their signed records describe them. A node without a record is left out.
func (h *Host) Unanswered(ctx context.Context, answered []Node) []Node {
	var keys []ident.PublicKey
	for _, p := range h.host.Peerstore().Peers() {
		key, err := keyOf(p)
		is := func(n Node) bool { return n.Certificate.Node == key }
		if err == nil && p != h.host.ID() && len(keys) < maxUnanswered && !slices.ContainsFunc(answered, is) {
			keys = append(keys, key)
		}
	}
	ctx, cancel := h.trips.Within(ctx, h.timing.lookup)
	defer cancel()
	nodes := fan.Map(keys, lookedUpAtOnce, func(key ident.PublicKey) Node {
		if e, ok := h.nodes.get(key); ok && !e.Signed.IsZero() {
			return e.Node
		}
		n, _ := h.record(ctx, key) // zero without one
		return n
	})
	return slices.DeleteFunc(nodes, func(n Node) bool { return n.Signed.IsZero() })
}
