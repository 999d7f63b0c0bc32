package node

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/system/sockets"
	"holdfast/node/nodeconfig"
	"holdfast/node/peers"
	"holdfast/p2p"
)

const hintListen = "set `listen` to /ip4/0.0.0.0/tcp/PORT in node.toml, and restart the node"

// hostPort splits an address of the form /ip4/HOST/tcp/PORT.
func hostPort(addr string) (host, port string) {
	if part := strings.Split(addr, "/"); len(part) > 4 {
		return part[2], part[4]
	}
	return "", ""
}

func onlyLoopback(addrs []string) bool {
	return len(addrs) > 0 && !slices.ContainsFunc(addrs, func(addr string) bool {
		host, _ := hostPort(addr)
		return !net.ParseIP(host).IsLoopback()
	})
}

// localAddrs returns where a node that tells others some addresses is reached from its own machine.
// A port that the system has chosen is known only from those.
func localAddrs(c nodeconfig.Config, told []string, node ident.PublicKey) []string {
	all := []string{}
	for _, addr := range c.Listen {
		host, port := hostPort(addr)
		ip, family := net.ParseIP(host), "/ip6/"
		if ip.To4() != nil {
			family = "/ip4/"
		}
		if ip.IsUnspecified() {
			host = map[string]string{"/ip4/": "127.0.0.1", "/ip6/": "::1"}[family]
		}
		if port == "0" {
			ports, _ := p2p.ListenPorts(peers.BareAddrs(told))
			if len(ports) != 1 || len(c.Listen) > 1 || len(c.Announce) > 0 {
				continue
			}
			port = strconv.Itoa(int(ports[0]))
		}
		if ip != nil {
			all = append(all, p2p.JoinAddr(family+host+"/tcp/"+port, node))
		}
	}
	return all
}

// examinePorts judges where this node listens, and shows the addresses that it has got.
func (n *Node) examinePorts() Finding {
	found := examinePorts(n.config, false)
	if addrs := peers.BareAddrs(n.host.Addrs()); found.Result == Good && len(addrs) > 0 {
		found.Text = strings.Join(addrs, ", ")
	}
	return found
}

// examinePorts judges where the node listens. If it is stopped, its ports must be free.
func examinePorts(c nodeconfig.Config, stopped bool) Finding {
	if stopped {
		for _, addr := range c.Listen {
			if f := tryPort("listen", net.JoinHostPort(hostPort(addr))); f.Result != Good {
				return f
			}
		}
		if f := tryPort("admin", c.Admin); f.Result != Good {
			return f
		}
	}
	all := strings.Join(c.Listen, ", ")
	switch {
	case strings.HasPrefix(c.Network, "test-"):
	case onlyLoopback(c.Listen):
		return dubious(checkPorts, remedy.Remedy{Text: hintListen}, "%s can be reached only from this machine", all)
	case slices.ContainsFunc(c.Listen, func(addr string) bool { return strings.HasSuffix(addr, "/tcp/0") }):
		return dubious(checkPorts, remedy.Stepf("choose a fixed port for `listen` in node.toml"), "%s gets a different port at each start", all)
	}
	return good(checkPorts, "%s", all)
}

// tryPort opens the address that a key of node.toml names, and closes it again.
func tryPort(key, addr string) Finding {
	err := sockets.Try(sockets.System{}, "tcp", addr)
	change := "change `" + key + "` in node.toml"
	switch {
	case err == nil:
		return good(checkPorts, "%s is free", addr)
	case errors.Is(err, syscall.EADDRINUSE):
		return bad(checkPorts, remedy.Stepf("stop that program, or %s", change), "another program listens on %s, so the node cannot start", addr)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return bad(checkPorts, remedy.Stepf("%s; a router's address belongs in `announce`", change), "%s is not an address of this machine, so the node cannot start", addr)
	case errors.Is(err, syscall.EACCES):
		return bad(checkPorts, remedy.Stepf("%s to a port above 1023", change), "this user may not listen on %s", addr)
	}
	return bad(checkPorts, remedy.Remedy{Text: change}, "the node cannot listen on %s: %v", addr, err)
}
