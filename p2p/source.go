package p2p

import (
	"cmp"
	"net/netip"
	"strings"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/ident"
)

// Source names the network from which a peer is connected now: the first 24 bits of an
// IPv4 address, or 48 of an IPv6 one. That is what one party has at least. A peer that has hung up
// stays in its network while a stream of it is served; after that it is "unknown".
func (h *Host) Source(peer ident.PublicKey) string {
	id, err := peerOf(peer)
	if err != nil {
		return unknownSource
	}
	for _, c := range h.host.Network().ConnsToPeer(id) {
		ip, err := manet.ToIP(c.RemoteMultiaddr())
		if err != nil {
			continue
		}
		if a, ok := netip.AddrFromSlice(ip); ok {
			return sourceOf(a)
		}
	}
	return h.served.sourceOf(peer)
}

const unknownSource = "unknown"

// served remembers the subnets of the peers whose streams are being served. A request outlasts its
// connection, and "unknown" would be a second subnet for whoever hangs up.
type served struct {
	mu    sync.Mutex
	peers map[ident.PublicKey]servedPeer
}

type servedPeer struct {
	source  string
	streams int
}

// begin notes a stream of a peer until end is called.
func (s *served) begin(peer ident.PublicKey, source string) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peers == nil {
		s.peers = make(map[ident.PublicKey]servedPeer)
	}
	s.peers[peer] = servedPeer{source, s.peers[peer].streams + 1}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		p := s.peers[peer]
		p.streams--
		if s.peers[peer] = p; p.streams == 0 {
			delete(s.peers, peer)
		}
	}
}

func (s *served) sourceOf(peer ident.PublicKey) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.peers[peer].source, unknownSource)
}

// SourceAt names the network of an address, as Host.Source does. All names are in one.
func SourceAt(addr string) string {
	bare, _, _ := strings.Cut(addr, "/p2p/")
	a, err := ma.NewMultiaddr(bare)
	if err != nil {
		return unknownSource
	}
	at, _ := endpoint(a)
	return sourceOf(at.Addr())
}

func sourceOfConn(c network.ConnMultiaddrs) string {
	from, _ := endpoint(c.RemoteMultiaddr())
	return sourceOf(from.Addr())
}

// Source names the network that the stream comes from, as Host.Source does, but is "" for loopback.
func (s *stream) Source() string {
	if scopeOfAddr(s.Conn().RemoteMultiaddr()) == loopback {
		return ""
	}
	return sourceOfConn(s.Conn())
}

func sourceOf(a netip.Addr) string {
	a = a.Unmap().WithZone("")
	bits := 48
	if a.Is4() {
		bits = 24
	}
	p, err := a.Prefix(bits)
	if err != nil || !p.IsValid() { // of no address
		return unknownSource
	}
	return p.String()
}
