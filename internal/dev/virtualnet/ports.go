package virtualnet

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"time"

	"holdfast/internal/system/sockets"
)

// This file holds how connections begin.

const (
	firstDynamicPort = 32768
	lastDynamicPort  = 60999
	synTries         = 7 // Linux's, after 0, 1, 3, 7, 15, 31 and 63 seconds
)

func failure(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, errno)}
}

func (m *Machine) resolve(ctx context.Context, address string) (netip.AddrPort, error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return netip.AddrPort{}, &net.AddrError{Err: "invalid port", Addr: address}
	}
	ips, err := m.Lookup(ctx, "ip", cmp.Or(host, "0.0.0.0"))
	if err != nil {
		return netip.AddrPort{}, err
	}
	return netip.AddrPortFrom(ips[0], uint16(port)), nil
}

func (m *Machine) dynamicPort() uint16 {
	if m.nextPort++; m.nextPort > lastDynamicPort {
		m.nextPort = firstDynamicPort
	}
	return m.nextPort
}

// Listen implements sockets.Machine. The machine has no IPv6. A listener on all addresses reports the public one,
// so that libp2p does not ask the real machine for its interfaces.
func (m *Machine) Listen(ctx context.Context, _, address string) (net.Listener, error) {
	at, err := m.resolve(ctx, address)
	if err != nil {
		return nil, err
	}
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	var ips []netip.Addr
	switch at.Addr() {
	case netip.IPv4Unspecified():
		ips = []netip.Addr{m.addr, loopback}
	case m.addr, loopback:
		ips = []netip.Addr{at.Addr()}
	default:
		return nil, failure("listen", syscall.EADDRNOTAVAIL)
	}
	l, port := &listener{machine: m}, at.Port()
	for port == 0 {
		port = m.dynamicPort()
		if m.listensAt(ips, port) {
			port = 0
		}
	}
	if m.listensAt(ips, port) {
		return nil, failure("listen", syscall.EADDRINUSE)
	}
	for _, ip := range ips {
		l.at = append(l.at, netip.AddrPortFrom(ip, port))
		m.listeners[netip.AddrPortFrom(ip, port)] = l
	}
	return l, nil
}

func (m *Machine) listensAt(ips []netip.Addr, port uint16) bool {
	for _, ip := range ips {
		if m.listeners[netip.AddrPortFrom(ip, port)] != nil {
			return true
		}
	}
	return false
}

type listener struct {
	machine *Machine
	at      []netip.AddrPort
	backlog []*conn
	closed  bool
	changed signal
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at[0]) }

func (l *listener) Accept() (net.Conn, error) {
	n := l.machine.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for !l.closed {
		if len(l.backlog) > 0 && !l.machine.hangs {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
		n.await(&l.changed, nil)
	}
	return nil, &net.OpError{Op: "accept", Net: "tcp", Err: net.ErrClosed}
}

func (l *listener) Close() error {
	l.machine.net.mu.Lock()
	defer l.machine.net.mu.Unlock()
	if l.closed {
		return net.ErrClosed
	}
	l.closed = true
	for _, at := range l.at {
		delete(l.machine.listeners, at)
	}
	for _, c := range l.backlog {
		c.close()
	}
	l.changed.wake()
	return nil
}

// Dial implements sockets.Machine.
func (m *Machine) Dial(ctx context.Context, _, address string, d sockets.Dialer) (net.Conn, error) {
	to, err := m.resolve(ctx, address)
	if err == nil && d.Admit != nil {
		err = d.Admit(to.String())
	}
	if err != nil {
		return nil, err
	}
	if d.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.Timeout)
		defer cancel()
	}
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	h := &handshake{client: m, server: m.net.machines[to.Addr()], from: netip.AddrPortFrom(m.addr, cmp.Or(d.Port, m.dynamicPort())), to: to}
	if to.Addr() == loopback {
		h.server, h.from = m, netip.AddrPortFrom(loopback, h.from.Port())
	}
	h.send(1)
	for !h.ended {
		if ctx.Err() != nil {
			h.ended = true
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
		}
		m.net.await(&h.changed, ctx.Done())
	}
	if h.err != nil {
		return nil, h.err
	}
	return h.conn, nil
}

// handshake is one dial.
type handshake struct {
	client, server *Machine // the server is nil if no machine has the address
	from, to       netip.AddrPort

	ended   bool
	conn    *conn
	err     error
	changed signal
}

func (h *handshake) send(try int) {
	n := h.client.net
	switch {
	case h.ended:
	case try > synTries:
		h.end(nil, failure("connect", syscall.ETIMEDOUT))
	case h.server == nil || !n.passes(h.client, h.server) || h.server.isClosedTo(h.client):
		n.at(time.Now().Add(time.Second<<(try-1)), func() { h.send(try + 1) })
	default:
		n.carry(h.client, h.server, headerSize, func() { n.carry(h.server, h.client, headerSize, h.complete) })
	}
}

func (m *Machine) isClosedTo(client *Machine) bool { return m.line.Closed && client != m }

func (h *handshake) complete() {
	if h.ended {
		return
	}
	l := h.server.listeners[h.to]
	if l == nil {
		h.end(nil, failure("connect", syscall.ECONNREFUSED))
		return
	}
	near, far := connect(h.client, h.server, h.from, h.to)
	l.backlog = append(l.backlog, far)
	l.changed.wake()
	h.end(near, nil)
}

func (h *handshake) end(c *conn, err error) {
	h.ended, h.conn, h.err = true, c, err
	h.changed.wake()
}
