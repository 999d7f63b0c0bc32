package reach

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/lazy"
)

// ErrEndpoint says that a text names no host and port that may be dialled.
var ErrEndpoint = errors.New("not a host with a port")

// MaxEndpoints limits the endpoints of one machine.
const MaxEndpoints = 8

const maxHostName = 160

var (
	// hostName has a last label that is no number, which some resolvers would read as an IP address.
	hostName  = lazy.Regexp(`^([a-z0-9_]([a-z0-9_-]*[a-z0-9])?\.)*[a-z]([a-z0-9-]*[a-z0-9])?$`)
	multiaddr = lazy.Regexp(`^/(?:ip4|ip6|dns|dns4|dns6)/([^/]+)/tcp/([0-9]+)$`)
)

// Endpoint is a host's name or IP address with a TCP port. The zero value is invalid.
type Endpoint struct {
	host string
	port uint16

	least Scope // to which a name may resolve; see Beside
}

// ParseEndpoint reads "HOST:PORT", or a multiaddr such as "/ip4/192.168.1.5/tcp/4820".
func ParseEndpoint(text string) (Endpoint, error) {
	host, digits, err := net.SplitHostPort(withColon(text))
	port, notNumber := strconv.ParseUint(digits, 10, 16)
	if err != nil || notNumber != nil || port == 0 {
		return Endpoint{}, fmt.Errorf("%w: %.80q; write it as shop.example.net:%d", ErrEndpoint, text, KeepPort)
	}
	return endpointAt(host, uint16(port))
}

// withColon rewrites a multiaddr as "HOST:PORT", and returns any other text as it is.
func withColon(text string) string {
	if m := multiaddr().FindStringSubmatch(text); m != nil {
		return net.JoinHostPort(m[1], m[2])
	}
	return text
}

func endpointAt(host string, port uint16) (Endpoint, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		if !mayDial(ip) {
			return Endpoint{}, fmt.Errorf("%w: %.80q is not the address of another machine", ErrEndpoint, host)
		}
		return Endpoint{host: ip.Unmap().String(), port: port}, nil
	}
	name := strings.TrimSuffix(strings.ToLower(host), ".")
	if len(name) > maxHostName || !hostName().MatchString(name) {
		return Endpoint{}, fmt.Errorf("%w: %.80q is not a host name, such as shop.example.net", ErrEndpoint, host)
	}
	return Endpoint{host: name, port: port}, nil
}

// String returns what ParseEndpoint reads.
func (e Endpoint) String() string { return net.JoinHostPort(e.host, strconv.Itoa(int(e.port))) }

// IsZero reports whether there is no endpoint.
func (e Endpoint) IsZero() bool { return e == Endpoint{} }

// Listen returns where a machine listens whose router forwards the endpoint to the same port.
func (e Endpoint) Listen() netip.AddrPort {
	if ip, _ := netip.ParseAddr(e.host); ip.IsLoopback() {
		return netip.AddrPortFrom(ip, e.port)
	}
	return netip.AddrPortFrom(netip.IPv4Unspecified(), e.port)
}

// MarshalText returns String.
func (e Endpoint) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// UnmarshalText is ParseEndpoint.
func (e *Endpoint) UnmarshalText(p []byte) (err error) {
	*e, err = ParseEndpoint(string(p))
	return err
}

// Scope says from how far away a machine can be dialled.
type Scope int

// The scopes, the nearest first.
const (
	Machine Scope = iota // only from itself
	Local                // from its local network or VPN
	Public               // from the internet, unless a firewall is in the way
)

// Scope takes a name for public, without looking it up.
func (e Endpoint) Scope() Scope {
	ip, err := netip.ParseAddr(e.host)
	switch {
	case e.host == "localhost", ip.IsLoopback():
		return Machine
	case err == nil && (ip.IsPrivate() || within(ip, "100.64.0.0/10")):
		return Local
	}
	return Public
}

// mayDial refuses what is no single host, and the addresses at which clouds serve their machines' secrets.
func mayDial(ip netip.Addr) bool {
	ip = ip.Unmap()
	isHost := ip.Zone() == "" && (ip.IsGlobalUnicast() || ip.IsLoopback())
	return isHost && !within(ip, "0.0.0.0/8", "168.63.129.16/32", "100.100.100.200/32", "fd00:ec2::254/128")
}

func within(ip netip.Addr, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return netip.MustParsePrefix(p).Contains(ip) })
}

func checkResolved(address string) error {
	if at, err := netip.ParseAddrPort(address); err != nil || !mayDial(at.Addr()) {
		return fmt.Errorf("%s is not the address of another machine", address)
	}
	return nil
}
