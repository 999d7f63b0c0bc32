package p2p

import (
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	tptu "github.com/libp2p/go-libp2p/p2p/net/upgrader"
	ma "github.com/multiformats/go-multiaddr"

	machine "holdfast/internal/system/memory"
	"holdfast/p2p/admit"
	"holdfast/p2p/conn"
)

// yamuxWindow is what a stream may send unread, once the other side has acknowledged it. Until then yamux
// sends 256 KiB, whatever is configured. Staying there costs small transfers a third of their speed; more than this
// is memory that no limit counts.
const yamuxWindow = 1 << 20

// yamuxMaxWindow is what a stream may grow to when the way is long: 40 MB/s each at
// 100 ms. A peer can make this end hold it, and this end's queue holds it twice.
const yamuxMaxWindow = 4 << 20

// muxHeader is the size of the header of a frame of the muxer.
const muxHeader = 12

// muxPatience is what the muxer gives a frame to leave, and a ping to come back. A small
// line that all connections share takes long for both: with 10 seconds, its default, a
// share below 13 KB/s breaks the connection.
const muxPatience = time.Minute

// measureEvery is how often the muxer measures the round trip, by which it sizes windows. Its keep-alive pings
// go on every 30 seconds; measuring as often doubles the traffic of an idle connection.
const measureEvery = 5 * time.Minute

// newTransport makes a libp2p host that opens no address yet.
func newTransport(s settings, t timing, guard *dialGuard, own *ownAddrs, moved *conn.Traffic) (*assembled, error) {
	key, err := identity(s.Key)
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	mux := *yamux.DefaultTransport
	mux.InitialStreamWindowSize, mux.MaxStreamWindowSize = yamuxWindow, uint32(machine.Pick(yamuxWindow, 2*yamuxWindow, yamuxMaxWindow))
	mux.MaxMessageSize = conn.MuxFrame - muxHeader
	mux.ConnectionWriteTimeout = muxPatience
	mux.MeasureRTTInterval = measureEvery
	muxers := []tptu.StreamMuxer{{ID: yamux.ID, Muxer: admit.ShareMemory(&mux)}}
	below, err := conn.NewHandshake(key, muxers)
	if err != nil {
		return nil, fmt.Errorf("start network: %w", err)
	}
	h, err := assemble(parts{
		machine: s.machine, key: key, security: conn.Secure(below, moved), muxers: muxers,
		gater: guard, addrs: own.forAll, dial: t.dial, dialer: guard.port, metrics: s.Registerer, early: s.isEager(),
		known: func(p peer.ID) bool {
			e := guard.known(p)
			return !e.Signed.IsZero() || len(e.addrs()) > 0
		},
	})
	if err != nil {
		return nil, fmt.Errorf("start network: %w", err)
	}
	return h, nil
}

// listen opens all of the addresses; it is an error if one of them cannot be.
func listen(h host.Host, addrs []ma.Multiaddr) error {
	for _, a := range addrs {
		if err := h.Network().Listen(a); err != nil {
			return fmt.Errorf("listen on %s: %w", a, err)
		}
	}
	return nil
}

// circuitDelay is how much later each circuit address is dialled, while earlier dials are still open.
const circuitDelay = 100 * time.Millisecond

// preferTCP dials TCP at once, everything else a little later, and circuits one after the other.
func preferTCP(addrs []ma.Multiaddr) []network.AddrDelay {
	out := make([]network.AddrDelay, 0, len(addrs))
	var circuits time.Duration
	for _, a := range addrs {
		delay := 50 * time.Millisecond
		if isCircuit(a) {
			circuits += circuitDelay
			delay = circuits
		} else if _, err := a.ValueForProtocol(ma.P_TCP); err == nil {
			delay = 0
		}
		out = append(out, network.AddrDelay{Addr: a, Delay: delay})
	}
	return out
}
