//go:build !linux

package sockets

import "net/netip"

// unfitAddrs returns none, because only Linux is asked for the flags of its addresses.
func unfitAddrs() []netip.Addr { return nil }
