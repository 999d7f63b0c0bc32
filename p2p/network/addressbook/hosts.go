package addressbook

import (
	"net"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/p2p"
)

// directAddress matches an address that does not lead through a relay. A node chooses its own host name.
var directAddress = lazy.Regexp(`^/(?:ip4|ip6|dns|dns4|dns6)/([0-9A-Za-z.:-]{1,253})/(?:tcp|udp)/(\d{1,5})(?:/quic-v1)?$`)

// Hosts returns the host and port at which a book has last known some nodes, so that a person can find a server that
// is down. A node that was reached only through relays may be missing.
func Hosts(book p2p.Book, network string, nodes []ident.PublicKey) map[ident.PublicKey]string {
	hosts := map[ident.PublicKey]string{}
	if book == nil || len(nodes) == 0 {
		return hosts
	}
	for _, l := range book.Read(network, nodes) {
		for _, address := range slices.Concat(l.Proved, l.Claimed) {
			if parts := directAddress().FindStringSubmatch(address); parts != nil {
				hosts[l.Node] = net.JoinHostPort(parts[1], parts[2])
				break
			}
		}
	}
	return hosts
}
