package p2p

import (
	"context"
	"slices"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
)

// ProveRelays checks the word of a node that has answered. Relayed says that the node names relays, or that
// this host has reached it only through one. Relays are those through which it has just proved its key, sorted.
// A node that is connected directly and names no relay costs no traffic.
func (h *Host) ProveRelays(ctx context.Context, node ident.PublicKey) (relays []ident.PublicKey, relayed bool) {
	p, err := peerOf(node)
	if err != nil {
		return nil, false
	}
	ctx, cancel := h.trips.Within(ctx, h.timing.prove)
	defer cancel()
	n := h.dials.known(p).Node
	if len(n.Via) == 0 {
		path := h.PathTo(node)
		if path != PathRelayed && path != PathPunched || h.dialledDirectly(ctx, p, h.timing.recent) == nil {
			return nil, false
		}
		n.Via = h.circuitsTo(node)
	}
	proved := fan.Map(n.Relays(), fan.All, func(relay ident.PublicKey) ident.PublicKey {
		ctx, done := context.WithCancel(ctx)
		defer done()
		through := ma.FilterAddrs(parseAddrs(p, n.Via), func(a ma.Multiaddr) bool {
			id, _, _ := splitCircuit(a)
			return id.String() == PeerID(relay)
		})
		for _, err := range fan.Out(through, func(a ma.Multiaddr) error { return h.freshCircuit(ctx, p, a, h.timing.publish) }) {
			if err == nil {
				done()
				return relay
			}
		}
		return ident.PublicKey{}
	})
	return slices.DeleteFunc(proved, ident.PublicKey.IsZero), true
}
