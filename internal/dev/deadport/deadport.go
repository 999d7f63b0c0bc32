// Package deadport gives tests a loopback port that refuses connections. A port that was merely closed
// does not do, since the system may give it to the next listener. Only tests import this package.
package deadport

import (
	"net"
	"net/netip"
	"testing"
)

// New returns an address at which nothing listens until the test ends. The port belongs to the dialling
// end of an open connection, so the system gives it to no listener.
func New(t testing.TB) netip.AddrPort {
	t.Helper()
	loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	l, err := net.ListenTCP("tcp4", loopback)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dialled, err := net.DialTCP("tcp4", loopback, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialled.Close() })
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { accepted.Close() })
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), dialled.LocalAddr().(*net.TCPAddr).AddrPort().Port())
}
