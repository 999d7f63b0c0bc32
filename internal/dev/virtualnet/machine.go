package virtualnet

import (
	"context"
	"net"
	"net/netip"
	"time"

	"holdfast/internal/system/sockets"
)

// Machine is a computer with one line. It implements sockets.Machine. Its own connections bypass the line.
type Machine struct {
	net  *Network
	addr netip.Addr

	line      Line
	up, down  link
	arrivals  map[*Machine]time.Time // of the last packet to each, at the far line
	cut       bool
	hangs     bool
	nextPort  uint16
	listeners map[netip.AddrPort]*listener
	conns     map[*conn]bool
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Addr returns the machine's public address.
func (m *Machine) Addr() netip.Addr { return m.addr }

// Context returns a context whose sockets are this machine's.
func (m *Machine) Context(ctx context.Context) context.Context { return sockets.On(ctx, m) }

// Traffic counts the bytes that have crossed a line, with headers.
type Traffic struct{ Up, Down int64 }

// Traffic returns the counts since the machine was added.
func (m *Machine) Traffic() Traffic {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	return Traffic{Up: m.up.carried, Down: m.down.carried}
}

// SetLine replaces the line for all later packets.
func (m *Machine) SetLine(l Line) {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	m.setLine(l)
}

// Backlog returns how long the packets that are queued on the machine's line still need. A new line does not hasten them.
func (m *Machine) Backlog() time.Duration {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	return max(time.Until(m.up.free), time.Until(m.down.free), 0)
}

// SetCut drops all packets on the machine's line, or ends that. Connections outlast a short cut, as those of TCP do.
func (m *Machine) SetCut(cut bool) {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	m.cut = cut
}

// SetHangs keeps the machine's programs from reading, writing and accepting, or ends that. Its kernel still
// completes handshakes and fills buffers.
func (m *Machine) SetHangs(hangs bool) {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	m.hangs = hangs
	for c := range m.conns {
		c.changed.wake()
	}
	for _, l := range m.listeners {
		l.changed.wake()
	}
}

// Reset breaks the machine's connections to others at both ends, as a router does that has restarted.
func (m *Machine) Reset() {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	for c := range m.conns {
		if c.peer.machine != m {
			c.reset()
		}
	}
}

// Lookup implements sockets.Machine. It knows addresses and localhost.
func (m *Machine) Lookup(_ context.Context, _, host string) ([]netip.Addr, error) {
	if host == "localhost" {
		return []netip.Addr{loopback}, nil
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return []netip.Addr{ip.Unmap()}, nil
}

// Addrs implements sockets.Machine.
func (m *Machine) Addrs() ([]netip.Addr, error) { return []netip.Addr{loopback, m.addr}, nil }

// Interfaces implements sockets.Machine.
func (m *Machine) Interfaces() []sockets.Interface {
	return []sockets.Interface{{Name: "lo", Addrs: []netip.Addr{loopback}}, {Name: "eth0", Addrs: []netip.Addr{m.addr}}}
}

// DefaultRoutes implements sockets.Machine.
func (m *Machine) DefaultRoutes() []sockets.Route { return []sockets.Route{{Source: m.addr}} }
