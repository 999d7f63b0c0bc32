package admit

import (
	"net"
	"net/netip"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
)

// subnetWindows is the part of memoryBudget that the streams of one subnet may reserve.
const subnetWindows = memoryBudget / 4 * 3

// sharedMuxer keeps one subnet from reserving all memory for the windows of its streams. A muxer
// reserves it before any gate sees the stream, and keeps it while the peer reads nothing.
type sharedMuxer struct {
	network.Multiplexer

	mu   sync.Mutex
	used map[string]int // by source
}

// ShareMemory limits the windows that m reserves for the streams of one subnet.
func ShareMemory(m network.Multiplexer) network.Multiplexer {
	return &sharedMuxer{Multiplexer: m, used: make(map[string]int)}
}

// NewConn implements network.Multiplexer.
func (m *sharedMuxer) NewConn(c net.Conn, isServer bool, scope network.PeerScope) (network.MuxedConn, error) {
	from, _ := netip.ParseAddrPort(c.RemoteAddr().String()) // an unknown source otherwise
	return m.Multiplexer.NewConn(c, isServer, subnetScope{scope, m, SourceOf(from.Addr())})
}

// subnetScope is the scope of a peer whose spans also count toward its subnet.
type subnetScope struct {
	network.PeerScope
	muxer  *sharedMuxer
	source string
}

// BeginSpan implements network.PeerScope.
func (s subnetScope) BeginSpan() (network.ResourceScopeSpan, error) {
	span, err := s.PeerScope.BeginSpan()
	if err != nil {
		return nil, err
	}
	return &window{ResourceScopeSpan: span, muxer: s.muxer, source: s.source}, nil
}

// window is the memory of one stream. It counts toward the subnet until Done.
type window struct {
	network.ResourceScopeSpan
	muxer  *sharedMuxer
	source string
	size   int // guarded by the muxer's lock
}

// ReserveMemory implements network.ResourceScopeSpan.
func (w *window) ReserveMemory(size int, priority uint8) error {
	w.muxer.mu.Lock()
	defer w.muxer.mu.Unlock()
	if w.muxer.used[w.source]+size > subnetWindows {
		return network.ErrResourceLimitExceeded
	}
	if err := w.ResourceScopeSpan.ReserveMemory(size, priority); err != nil {
		return err
	}
	w.size += size
	w.muxer.used[w.source] += size
	return nil
}

// Done implements network.ResourceScopeSpan. It may be called more than once.
func (w *window) Done() {
	w.muxer.mu.Lock()
	defer w.muxer.mu.Unlock()
	w.ResourceScopeSpan.Done()
	if w.muxer.used[w.source] -= w.size; w.muxer.used[w.source] == 0 {
		delete(w.muxer.used, w.source)
	}
	w.size = 0
}
