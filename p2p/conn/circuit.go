package conn

import (
	"context"
	"net"
	"net/netip"

	"github.com/libp2p/go-libp2p/core/crypto"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/p2p/admit"
)

// meterCircuit puts counting around c if it is a circuit. The count is the circuit's own: the host's
// totals and limits already apply to the connection to the relay.
func meterCircuit(c net.Conn) (*Metered, bool) {
	ends, ok := c.(manet.Conn)
	if !ok || !admit.IsRelayed(ends) {
		return nil, false
	}
	subnet, _ := netip.ParsePrefix(admit.SourceOfConn(ends)) // invalid for a circuit that this host dialled
	m := &Metered{Conn: circuit{c, net.TCPAddrFromAddrPort(netip.AddrPortFrom(subnet.Addr(), 0))}, traffic: NewTraffic(0, 0)}
	m.open, m.shut = context.WithCancel(context.Background())
	return m, true
}

// circuit shows the muxer the caller's subnet, by which memory is shared.
type circuit struct {
	net.Conn
	from net.Addr
}

func (c circuit) RemoteAddr() net.Addr { return c.from }

// addCircuit lets Over find a circuit until it is closed.
func (t *Traffic) addCircuit(key crypto.PubKey, m *Metered) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.circuits[key] = m
	context.AfterFunc(m.open, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.circuits, key)
	})
}
