package p2p

import (
	"cmp"
	"strings"
	"sync"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p/admit"
)

// Source names the network from which a peer is connected now: the first 24 bits of an
// IPv4 address, or 48 of an IPv6 one. That is what one party has at least. A peer that has hung up
// stays in its network while a stream of it is served; after that it is "unknown".
func (h *Host) Source(peer ident.PublicKey) string {
	id, err := peerOf(peer)
	if err != nil {
		return admit.UnknownSource
	}
	if conns := h.host.Network().ConnsToPeer(id); len(conns) > 0 {
		return admit.SourceOfConn(conns[0])
	}
	return h.served.sourceOf(peer)
}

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
	return cmp.Or(s.peers[peer].source, admit.UnknownSource)
}

// SourceAt names the network of an address, as Host.Source does. All names are in one.
func SourceAt(addr string) string {
	bare, _, _ := strings.Cut(addr, "/p2p/")
	a, err := ma.NewMultiaddr(bare)
	if err != nil {
		return admit.UnknownSource
	}
	at, _ := endpoint(a)
	return admit.SourceOf(at.Addr())
}

// Source names the network that the stream comes from, as Host.Source does, but is "" for loopback.
func (s *stream) Source() string {
	if scopeOfAddr(s.Conn().RemoteMultiaddr()) == loopback {
		return ""
	}
	return admit.SourceOfConn(s.Conn())
}
