package p2p

import (
	"net/netip"

	"holdfast/internal/system/sockets"
)

// MayName reports whether an address may be dialled that a client at another address has named.
// The zero client counts as a public one. This machine's own addresses count as loopback.
func MayName(client, addr netip.Addr) bool {
	own, err := sockets.System{}.Addrs()
	if err != nil {
		return false
	}
	judge := func(ip netip.Addr) scope {
		for _, a := range own {
			if unwrap(a) == unwrap(ip) {
				return loopback
			}
		}
		return scopeOf(ip)
	}
	least := judge(client)
	if least == nowhere {
		least = public
	}
	return judge(addr) >= least
}
