package p2p

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/ident"
)

// Bounds on the addresses that one node may claim (docs/spec/format.md, node record).
const (
	maxAddrs   = 16
	maxAddrLen = 256
)

// parseAddrs reads the addresses that a node claims, without a trailing /p2p/ of
// its own. What is malformed, too long, names another peer, or is neither TCP nor a circuit is left
// out, and whatever stands behind what a node may claim and what may be configured
// for it: one bad address does not make a node unreachable.
func parseAddrs(p peer.ID, addrs []string) []ma.Multiaddr {
	var out []ma.Multiaddr
	for _, s := range addrs[:min(len(addrs), 2*maxAddrs)] {
		if len(s) > maxAddrLen {
			continue
		}
		a, err := ma.NewMultiaddr(s)
		if err != nil {
			continue
		}
		a, id := peer.SplitAddr(a)
		if a == nil || id != "" && id != p || !isClaimable(a) {
			continue
		}
		out = append(out, a)
	}
	return out
}

// isTCP reports whether a is a host or an IP address with a TCP port, and no more.
func isTCP(a ma.Multiaddr) bool {
	_, err := manet.ToIP(a)
	return hasForm(a) && (err == nil || isHostName(a[0].Value()))
}

// hasForm is isTCP for whatever name. That is enough for what is configured, since
// profiles may hold names that members claimed long ago: one of them shuts out no vault.
func hasForm(a ma.Multiaddr) bool {
	if len(a) != 2 || a[1].Protocol().Code != ma.P_TCP {
		return false
	}
	switch a[0].Protocol().Code {
	case ma.P_IP4, ma.P_IP6, ma.P_DNS, ma.P_DNS4, ma.P_DNS6:
		return true
	}
	return false
}

// isHostName keeps everything else out of what is looked up, written into lists of
// bootstrap nodes, and printed on paper: a multiaddr takes any text as a name.
func isHostName(s string) bool {
	other := func(r rune) bool {
		return !unicode.In(r, unicode.L, unicode.M, unicode.Nd) && !strings.ContainsRune("-._", r) ||
			unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
	}
	return s != "" && len(s) <= 253 && utf8.ValidString(s) && strings.IndexFunc(s, other) < 0
}

// CheckHostName returns ErrConfig unless a name is empty, or can be told to others as a node's DNS name.
func CheckHostName(name string) error {
	const room = 160 // a circuit address with it still fits maxAddrLen
	if _, notIP := netip.ParseAddr(name); name != "" && (!isHostName(name) || notIP == nil || len(name) > room) {
		return fmt.Errorf("%w: %.80q is not a host name, such as shop.example.net", ErrConfig, name)
	}
	return nil
}

// plainAddrs returns what may be true of what others say about where a node is: as many
// addresses as it may claim, of the kind that it may claim.
func plainAddrs(addrs []ma.Multiaddr) []ma.Multiaddr {
	return farthest(ma.FilterAddrs(addrs, isClaimable), 2*maxAddrs)
}

// formatAddrs is the opposite of parseAddrs.
func formatAddrs(addrs []ma.Multiaddr) []string {
	out := make([]string, 0, len(addrs))
	for _, a := range farthest(addrs, maxAddrs) {
		out = append(out, a.String())
	}
	return out
}

// parseFull reads addresses that must be right, each with a /p2p/ part: those of a
// configuration. Those of one peer are put together, in the order of first mention.
func parseFull(addrs []string) ([]peer.AddrInfo, error) {
	var out []peer.AddrInfo
	at := make(map[peer.ID]int)
	for _, s := range addrs {
		info, err := peer.AddrInfoFromString(s)
		if err != nil {
			return nil, fmt.Errorf("%w: address %q: %v", ErrConfig, s, err)
		}
		if len(info.Addrs) != 1 || !hasForm(info.Addrs[0]) && !isCircuit(info.Addrs[0]) {
			return nil, fmt.Errorf("%w: address %q is not of the form /ip4/.../tcp/.../p2p/...", ErrConfig, s)
		}
		if _, err := keyOf(info.ID); err != nil {
			return nil, fmt.Errorf("%w: address %q: %v", ErrConfig, s, err)
		}
		i, ok := at[info.ID]
		if !ok {
			i = len(out)
			at[info.ID] = i
			out = append(out, peer.AddrInfo{ID: info.ID})
		}
		out[i].Addrs = append(out[i].Addrs, info.Addrs...)
	}
	return out, nil
}

// CheckAddress says whether an address of a node can be used: whole, with its /p2p/ part.
// The error is ErrConfig.
func CheckAddress(addr string) error {
	_, err := parseFull([]string{addr})
	return err
}

// NodesAt returns the nodes to which complete addresses lead, each once. A damaged address leads to none.
func NodesAt(addrs []string) (nodes []ident.PublicKey) {
	for _, a := range addrs {
		info, err := peer.AddrInfoFromString(a)
		if err != nil {
			continue
		}
		if key, err := keyOf(info.ID); err == nil && !slices.Contains(nodes, key) {
			nodes = append(nodes, key)
		}
	}
	return nodes
}

// parseListen reads the addresses to listen on.
func parseListen(addrs []string) ([]ma.Multiaddr, error) {
	out := make([]ma.Multiaddr, 0, len(addrs))
	for _, s := range addrs {
		a, err := ma.NewMultiaddr(s)
		if err != nil || !isTCP(a) {
			return nil, fmt.Errorf("%w: address %q is not of the form /ip4/.../tcp/...", ErrConfig, s)
		}
		out = append(out, a)
	}
	return out, nil
}

// ListenPorts returns the TCP ports of addresses, each once, in their order.
func ListenPorts(addrs []string) ([]uint16, error) {
	parsed, err := parseListen(addrs)
	if err != nil {
		return nil, err
	}
	var ports []uint16
	for _, a := range parsed {
		text, err := a.ValueForProtocol(ma.P_TCP)
		if err != nil {
			return nil, err
		}
		port, err := strconv.ParseUint(text, 10, 16)
		if err == nil && !slices.Contains(ports, uint16(port)) {
			ports = append(ports, uint16(port))
		}
	}
	return ports, nil
}
