package lookup

import (
	"net/netip"
	"slices"
	"strings"

	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/local"
)

// MemberAddrs returns the addresses of a vault's members and of their relays, with /p2p/, in the order of p2p.Ways.
// They hold no circuit, so every release reads them.
func MemberAddrs(c ledger.Charter, nodes []p2p.Node) []string {
	members := slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool {
		_, is := c.MemberByNode(n.Certificate.Node)
		return !is
	})
	return AddrsOf(members, nodes)
}

// AddrsOf is MemberAddrs for any nodes. Their relays are looked for among all.
func AddrsOf(wanted, all []p2p.Node) (out []string) {
	for _, w := range p2p.Ways(p2p.Union(wanted, nil), all) {
		if !w.Circuit {
			out = append(out, w.String())
		}
	}
	return out
}

// KitAddrs returns the addresses for a kit, a card, a share or a pointer, the best first: MemberAddrs, and then
// some that were known before.
func KitAddrs(c ledger.Charter, nodes []p2p.Node, before []string) []string {
	members := MemberAddrs(c, nodes)
	var kit local.Profile
	kit.AddBootstrap(ForOtherMachines(slices.Concat(members, p2p.Portable(before)), members))
	return kit.Bootstrap
}

// ForOtherMachines returns all addresses, but without those on loopback if
// most of the members can be reached elsewhere. One member's claim is not enough, or a liar could
// displace all others on a network that runs on one machine. Both lists have /p2p/.
func ForOtherMachines(all, members []string) []string {
	elsewhere := map[string]bool{}
	for _, a := range members {
		node := a[strings.LastIndex(a, "/")+1:]
		elsewhere[node] = elsewhere[node] || !IsLoopback(a)
	}
	reached := 0
	for _, is := range elsewhere {
		if is {
			reached++
		}
	}
	if 2*reached <= len(elsewhere) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), IsLoopback)
}

// IsLoopback reports whether an address leads to the machine that dials it.
func IsLoopback(addr string) bool {
	parts := strings.SplitN(addr, "/", 4)
	if len(parts) < 3 {
		return false
	}
	ip, err := netip.ParseAddr(parts[2])
	return err == nil && ip.IsLoopback() || strings.EqualFold(parts[2], "localhost")
}
