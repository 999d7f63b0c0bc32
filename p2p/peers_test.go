package p2p

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
)

// ending is a host whose connections have ended, and are still listed.
type (
	ending        struct{ host.Host }
	endingNetwork struct{ network.Network }
	endedConn     struct{ network.Conn }
)

func (e ending) Network() network.Network { return endingNetwork{e.Host.Network()} }
func (endedConn) IsClosed() bool          { return true }

func (e endingNetwork) Conns() (all []network.Conn) {
	for _, c := range e.Network.Conns() {
		all = append(all, endedConn{c})
	}
	return all
}

// The swarm lists a connection for a moment after its end. A walk that begins then must not report the node as up.
func TestEndedConnectionMakesNoNeighbour(t *testing.T) {
	nodes := cluster(t, 2)
	h := nodes[0]
	until(t, "a neighbour", func() bool { return len(h.neighbours()) == 1 })
	after := &Host{settings: h.settings, host: ending{h.host}, dials: h.dials}
	if left := after.neighbours(); len(left) != 0 {
		t.Errorf("%d neighbours without a live connection", len(left))
	}
}
