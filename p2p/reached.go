package p2p

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p/admit"
)

// Reached returns addresses, each with /p2p/, at which nodes have proved who they are and are
// connected now: of one node of each operator, any of them; and the names that it has there,
// which lead to it after its address has changed. They are what Config.Reached takes in the next
// run.
func (h *Host) Reached() (out []string) {
	taken := make(map[ident.PublicKey]bool)
	all := h.everybody()
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, p := range all {
		key, err := keyOf(p)
		if err != nil {
			continue
		}
		e, ok := h.greeted(p, key)
		if !ok || taken[e.Certificate.Operator] {
			continue
		}
		where := namesIn(parseAddrs(p, e.Addrs))
		if a := h.reachedAt(p, e); a != nil {
			where = append(where, a)
		}
		for _, one := range where {
			taken[e.Certificate.Operator] = true
			out = append(out, one.String()+"/p2p/"+p.String())
		}
	}
	return out
}

// namesIn returns the addresses that are names, two at most.
func namesIn(addrs []ma.Multiaddr) []ma.Multiaddr {
	out := ma.FilterAddrs(addrs, func(a ma.Multiaddr) bool { _, isIP := endpoint(a); return !isIP })
	return out[:min(len(out), 2)]
}

// WithoutNames returns the addresses that begin with an IP address. Use it for what a node has claimed before
// that becomes a bootstrap address: those are dialled as given, and a name can lead into a private network.
func WithoutNames(addrs []string) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(a string) bool {
		return !strings.HasPrefix(a, "/ip4/") && !strings.HasPrefix(a, "/ip6/")
	})
}

// reachedAt is provedAt, or a circuit address for a node with relays.
func (h *Host) reachedAt(p peer.ID, e entry) ma.Multiaddr {
	if len(e.Via) > 0 {
		if via := parseAddrs(p, WithoutNames(e.Via)); len(via) > 0 {
			return via[0]
		}
		return nil
	}
	return h.provedAt(p, e.Node)
}

// provedAt is where this host has dialled p directly, or where a node without relays says that it listens at the
// address from which it came; nil if there is neither.
func (h *Host) provedAt(p peer.ID, n Node) ma.Multiaddr {
	for _, c := range h.host.Network().ConnsToPeer(p) {
		if admit.IsRelayed(c) || h.dials.port.punched(c) {
			continue
		}
		if c.Stat().Direction == network.DirOutbound {
			return c.RemoteMultiaddr()
		}
		from, _ := endpoint(c.RemoteMultiaddr())
		for _, a := range parseAddrs(p, n.Addrs) {
			if to, isIP := endpoint(a); isIP && len(n.Via) == 0 && to.Addr() == from.Addr() {
				return a
			}
		}
	}
	return nil
}

// recall learns what Reached has returned in an earlier run. What is malformed is passed over. A name
// can lead anywhere, so it stays a claim unless its node was reached inside. A circuit address always does.
func (h *Host) recall(addrs []string) {
	names, inside := map[ident.PublicKey][]string{}, map[ident.PublicKey]bool{}
	claims := map[ident.PublicKey][]string{}
	for _, a := range addrs {
		known, err := parseFull([]string{a})
		if err != nil || known[0].ID == h.host.ID() {
			continue
		}
		key, err := keyOf(known[0].ID)
		if err != nil {
			continue
		}
		where := formatAddrs(known[0].Addrs)
		if isCircuit(known[0].Addrs[0]) {
			claims[key] = append(claims[key], where...)
		} else if at, isIP := endpoint(known[0].Addrs[0]); isIP {
			inside[key] = inside[key] || scopeOf(at.Addr()) < public
			h.nodes.learn(key, where)
		} else {
			names[key] = append(names[key], where...)
		}
	}
	for key, all := range names {
		if inside[key] {
			h.nodes.learn(key, all)
		} else {
			claims[key] = append(claims[key], all...)
		}
	}
	for key, all := range claims {
		h.nodes.recall(key, all)
	}
}
