package friendrpc

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
)

// This file holds the rule for connections that have not proved a key and a right yet.
//
// SPEC: When 64 such connections are open, a new one ends the oldest from the source that has the most.

var errTalkative = errors.New("a stranger has sent too much")

// stranger is a connection that may send only strangerBytes, until it is trusted.
type stranger struct {
	net.Conn
	source  netip.Prefix
	read    int
	trusted atomic.Bool
}

func (s *stranger) trust() { s.trusted.Store(true) }

func (s *stranger) Read(p []byte) (int, error) {
	if s.trusted.Load() {
		return s.Conn.Read(p)
	}
	if s.read >= strangerBytes {
		return 0, errTalkative
	}
	n, err := s.Conn.Read(p[:min(len(p), strangerBytes-s.read)])
	s.read += n
	return n, err
}

// sourceOf returns an address of IPv4, or the 48 bits of IPv6 that one site has.
func sourceOf(a net.Addr) netip.Prefix {
	at, _ := netip.ParseAddrPort(a.String()) // all that are no IP addresses share the zero prefix
	ip := at.Addr().Unmap().WithZone("")
	source, _ := ip.Prefix(min(ip.BitLen(), 48))
	return source
}

type strangers struct {
	mu  sync.Mutex
	all []*stranger // the oldest first
}

func (s *strangers) add(c net.Conn) *stranger {
	s.mu.Lock()
	defer s.mu.Unlock()
	added := &stranger{Conn: c, source: sourceOf(c.RemoteAddr())}
	if s.all = append(s.all, added); len(s.all) <= maxStrangers {
		return added
	}
	counts, victim := map[netip.Prefix]int{}, 0
	for _, other := range s.all {
		counts[other.source]++
	}
	for i, other := range s.all {
		if counts[other.source] > counts[s.all[victim].source] {
			victim = i
		}
	}
	s.all[victim].Close()
	s.all = slices.Delete(s.all, victim, victim+1)
	return added
}

func (s *strangers) remove(c *stranger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other *stranger) bool { return other == c })
}
