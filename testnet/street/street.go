package street

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Street is the network that joins all hosts. Its methods fail the test, and are called from its goroutine.
type Street struct {
	t     testing.TB
	world *namespace
	lines int
}

// New makes an empty street that ends with the test. Without namespaces or the programs it skips the test.
func New(t testing.TB) *Street {
	t.Helper()
	world, err := newNamespace()
	if err == nil {
		t.Cleanup(world.close)
		err = errors.Join(world.run("ip", "link", "set", "lo", "up"), world.run("tc", "qdisc"), world.run("nft", masquerade(KeepsPorts)), world.route())
	}
	if err == nil {
		err = world.run("nft", "flush ruleset")
	}
	if err != nil {
		t.Skip("needs root on Linux, ip, nft and tc:", err)
	}
	return &Street{t: t, world: world}
}

// Host is one machine.
type Host struct {
	IP      netip.Addr // of its interface
	Outside netip.Addr // at which the street sees it

	street *Street
	space  *namespace
	line   *line
}

// line joins a public host, or a router, to the street.
type line struct {
	name    string     // of the street's end; the other is "wan"
	end     *namespace // the host, or its router
	lan     netip.Addr // the last address given out behind the router; invalid for a public host
	outside netip.Addr

	gateway         netip.Addr
	number          int
	noIPv4, hasIPv6 bool
}

// NAT says how a router chooses outside ports.
type NAT string

// The kinds of routers. Both drop what comes unasked, and neither leads from inside to its outside address.
const (
	KeepsPorts  NAT = "masquerade"
	RandomPorts NAT = "masquerade fully-random"
)

func masquerade(kind NAT) string {
	return `table ip nat {
		chain in { type nat hook prerouting priority -100; }
		chain out { type nat hook postrouting priority 100; oifname "wan" ` + string(kind) + `; }
		chain unasked { type filter hook input priority 0; iifname "wan" drop; }
	}`
}

// Public adds a host with a public address. Lines take turns among the three subnets that are
// reserved for documentation.
func (s *Street) Public() *Host {
	s.t.Helper()
	l := s.connect()
	return &Host{IP: l.outside, Outside: l.outside, street: s, space: l.end, line: l}
}

// Behind adds a router, and a host behind it.
func (s *Street) Behind(kind NAT) *Host {
	s.t.Helper()
	l := s.connect()
	l.lan = netip.MustParseAddr("192.168.1.1")
	s.must(l.end.route(), l.end.run("nft", masquerade(kind)))
	s.ip(l.end, "link add lan type bridge", "addr add 192.168.1.1/24 dev lan", "link set lan up")
	return s.inside(l)
}

// Beside adds another host behind the router of h.
func (h *Host) Beside() *Host {
	h.street.t.Helper()
	if !h.line.lan.IsValid() {
		h.street.t.Fatal("a public host has no router")
	}
	return h.street.inside(h.line)
}

// Forward has the router pass a TCP port on to h.
func (h *Host) Forward(port uint16) {
	h.street.t.Helper()
	h.street.must(h.line.end.run("nft", fmt.Sprintf(`add rule ip nat in iifname "wan" tcp dport %d dnat to %s`, port, h.IP)))
}

// Limit slows both directions of the line of h, which hosts behind one router share.
func (h *Host) Limit(megabits int) {
	h.street.t.Helper()
	shape := func(n *namespace, device string) error {
		return n.run("tc", strings.Fields(fmt.Sprintf("qdisc replace dev %s root tbf rate %dmbit burst 64kb latency 50ms", device, megabits))...)
	}
	h.street.must(shape(h.street.world, h.line.name), shape(h.line.end, "wan"))
}

// Unplug drops all packets between h and other hosts, so that their connections end only by timeouts.
func (h *Host) Unplug() {
	h.street.t.Helper()
	h.street.must(h.space.run("nft", `table ip unplugged {
		chain in { type filter hook input priority 0; iifname != "lo" drop; }
		chain out { type filter hook output priority 0; oifname != "lo" drop; }
	}`))
}

// Start starts a command on h. The caller waits for it.
func (h *Host) Start(c *exec.Cmd) error { return h.space.do(c.Start) }

// Listen opens a free TCP port of h for the test itself.
func (h *Host) Listen() (l net.Listener, err error) {
	err = h.space.do(func() (err error) {
		l, err = net.Listen("tcp", netip.AddrPortFrom(h.IP, 0).String())
		return err
	})
	return l, err
}

// Dial connects from h to a numeric address. It may be called from any goroutine.
func (h *Host) Dial(ctx context.Context, network, address string) (c net.Conn, err error) {
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, err // a name would be looked up outside the street
	}
	err = h.space.do(func() (err error) {
		c, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return c, err
}

// Run runs a command on h, and returns its standard output and error together.
func (h *Host) Run(c *exec.Cmd) ([]byte, error) { return h.space.output(c) }

// connect makes a namespace with a line to the street.
func (s *Street) connect() *line {
	s.t.Helper()
	subnets := []string{"192.0.2", "198.51.100", "203.0.113"}
	gateway, err := netip.ParseAddr(fmt.Sprintf("%s.%d", subnets[s.lines%3], 9+8*(s.lines/3)))
	s.must(err)
	l := &line{name: fmt.Sprint("line", s.lines), end: s.namespace(), outside: gateway.Next(), gateway: gateway, number: s.lines + 1}
	s.lines++
	s.ip(s.world, fmt.Sprintf("link add %s type veth peer name wan netns %s", l.name, l.end.path()),
		fmt.Sprintf("addr add %s/29 dev %s", gateway, l.name), "link set "+l.name+" up")
	s.ip(l.end, fmt.Sprintf("addr add %s/29 dev wan", l.outside), "link set wan up", "route add default via "+gateway.String())
	return l
}

// inside adds a host behind the router of l.
func (s *Street) inside(l *line) *Host {
	s.t.Helper()
	l.lan = l.lan.Next()
	h := &Host{IP: l.lan, Outside: l.outside, street: s, space: s.namespace(), line: l}
	port := fmt.Sprint("port", h.IP.As4()[3])
	s.ip(l.end, fmt.Sprintf("link add %s type veth peer name eth0 netns %s", port, h.space.path()), "link set "+port+" master lan up")
	s.ip(h.space, fmt.Sprintf("addr add %s/24 dev eth0", h.IP), "link set eth0 up", "route add default via 192.168.1.1")
	return h
}

func (s *Street) namespace() *namespace {
	s.t.Helper()
	n, err := newNamespace()
	s.must(err)
	s.t.Cleanup(n.close)
	s.ip(n, "link set lo up")
	return n
}

func (s *Street) ip(n *namespace, commands ...string) {
	s.t.Helper()
	for _, c := range commands {
		s.must(n.run("ip", strings.Fields(c)...))
	}
}

func (s *Street) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

// namespace is a network namespace, which lasts while its file is open or a process is in it.
type namespace struct{ file *os.File }

func (n *namespace) close() { _ = n.file.Close() }

// path names the namespace for other processes.
func (n *namespace) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.file.Fd()) }

// route makes the namespace pass packets on.
func (n *namespace) route() error {
	return n.do(func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) })
}

func (n *namespace) run(program string, args ...string) error {
	if out, err := n.output(exec.Command(program, args...)); err != nil {
		return fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, out)
	}
	return nil
}

func (n *namespace) output(c *exec.Cmd) ([]byte, error) {
	var out bytes.Buffer
	c.Stdout, c.Stderr = &out, &out
	err := n.do(c.Start)
	if err == nil {
		err = c.Wait()
	}
	return out.Bytes(), err
}
