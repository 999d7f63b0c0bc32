package reach

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/sockets"
	"holdfast/p2p/portmap"
)

// The first ports that are tried.
const (
	KeepPort = 4820 // where a friend keeps copies
	CallPort = 4840 // where an owner waits for a friend's call

	portsTried = 20
)

// Off is the Router of a machine that asks none.
const Off = "off"

// Config says where a machine listens, and how others get there.
type Config struct {
	Listen   netip.AddrPort `json:"listen"`              // an unspecified address stands for all
	Announce []Endpoint     `json:"announce,omitempty"`  // replaces the machine's own addresses
	HostName string         `json:"host_name,omitempty"` // follows the machine's public address
	Router   string         `json:"router,omitempty"`    // Off, or what portmap.Check accepts; empty is Off after Complete
}

// ParseListen reads "IP:PORT", "IP", "PORT" or a multiaddr. An empty text is all addresses. A missing port is 0.
func ParseListen(text string) (netip.AddrPort, error) {
	if at, err := netip.ParseAddrPort(withColon(text)); err == nil && at.Addr().Zone() == "" {
		return at, nil
	}
	if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
		return netip.AddrPortFrom(ip, 0), nil
	}
	port, err := strconv.ParseUint(strings.TrimPrefix(text, ":"), 10, 16)
	if err != nil && text != "" {
		return netip.AddrPort{}, fmt.Errorf("%.80q is not a port or an IP address with a port, such as 192.168.1.5:%d", text, KeepPort)
	}
	return netip.AddrPortFrom(netip.IPv4Unspecified(), uint16(port)), nil
}

// Complete checks what a person has given, and fills in the rest. A missing port becomes the first free one from first on
// that is not taken. The router is asked unless the machine listens on loopback or announces its address.
func (c Config) Complete(first uint16, taken []uint16) (_ Config, err error) {
	if !c.Listen.Addr().IsValid() {
		c.Listen = netip.AddrPortFrom(netip.IPv4Unspecified(), c.Listen.Port())
	}
	switch {
	case c.Router != "":
	case c.Listen.Addr().IsLoopback(), len(c.Announce) > 0:
		c.Router = Off
	default:
		c.Router = portmap.Auto
	}
	if err := c.check(); err != nil {
		return c, err
	}
	if c.Listen.Port() == 0 {
		c.Listen, err = firstFree(c.Listen.Addr(), first, taken)
	}
	return c, err
}

func (c Config) check() error {
	if c.HostName != "" {
		if _, err := endpointAt(c.HostName, 1); err != nil {
			return err
		}
	}
	return CheckRouter(c.Router)
}

// CheckRouter says whether a text can be a Config's Router.
func CheckRouter(router string) error {
	if router == Off {
		return nil
	}
	return portmap.Check(router)
}

// AsksRouter reports whether the router is asked to forward the port.
func (c Config) AsksRouter() bool { return c.Router != "" && c.Router != Off }

func firstFree(ip netip.Addr, first uint16, taken []uint16) (_ netip.AddrPort, err error) {
	for port, tried := first, 0; tried < portsTried; port++ {
		if slices.Contains(taken, port) {
			continue
		}
		tried++
		at := netip.AddrPortFrom(ip, port)
		if err = sockets.Try(sockets.System{}, "tcp", at.String()); err == nil {
			return at, nil
		}
	}
	return netip.AddrPort{}, fmt.Errorf("find a free port from %d on: %w", first, err)
}

// Continuing returns c with the port of an earlier, complete Config, and with its address and router unless c has its own.
func (c Config) Continuing(earlier Config) Config {
	if ip := c.Listen.Addr(); ip.IsValid() && !ip.IsUnspecified() {
		earlier.Listen = netip.AddrPortFrom(ip, earlier.Listen.Port())
	}
	c.Listen, c.Router = earlier.Listen, cmp.Or(c.Router, earlier.Router, Off)
	return c
}
