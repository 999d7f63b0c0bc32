package node

import (
	"context"
	"net"
	"slices"
	"strings"

	"holdfast/node/peers"
	"holdfast/node/settings"
	"holdfast/node/wayin"
)

// examinePorts judges where this node listens, and shows the addresses that it has got.
func (n *Node) examinePorts() Finding {
	found := examinePorts(n.config, false)
	if addrs := peers.BareAddrs(n.host.Addrs()); found.Result == Good && len(addrs) > 0 {
		found.Text = strings.Join(addrs, ", ")
	}
	return found
}

// examinePorts judges where the node listens; the ports are free for it if it does not
// run.
func examinePorts(c settings.Config, free bool) Finding {
	for _, addr := range c.Listen {
		part := strings.Split(addr, "/")
		host, port := part[2], part[4]
		if free && port != "0" {
			l, err := net.Listen("tcp", net.JoinHostPort(host, port))
			if err != nil {
				return bad(checkPorts, "stop the program that uses the port, or listen on another one", "%s: %v", addr, err)
			}
			l.Close()
		}
		if ip := net.ParseIP(host); ip != nil && ip.IsLoopback() && !strings.HasPrefix(c.Network, "test-") {
			return dubious(checkPorts, "listen on /ip4/0.0.0.0/tcp/PORT", "%s can be reached only from this machine", addr)
		}
		if port == "0" && !strings.HasPrefix(c.Network, "test-") {
			return dubious(checkPorts, "choose a fixed port", "%s gets a different port at each start", addr)
		}
	}
	return good(checkPorts, "%s", strings.Join(c.Listen, ", "))
}

// examineNetwork says who is there, and whether they can reach this node.
func (n *Node) examineNetwork(ctx context.Context) []Finding {
	nodes, err := n.host.Some(ctx, peers.SampleSize)
	switch {
	case err != nil && len(nodes) == 0:
		return []Finding{bad(checkPeers, "check bootstrap in node.toml", "%v", err)}
	case len(nodes) == 0 && len(n.config.Bootstrap) > 0:
		return []Finding{bad(checkPeers, "check bootstrap in node.toml and this machine's outgoing connections", "no other node answers"), skipped(checkDialBack, "no other node is available for the test")}
	case len(nodes) == 0:
		return []Finding{skipped(checkPeers, "this is the network's first node, and the only one"), skipped(checkDialBack, "no other node is available for the test")}
	}
	return []Finding{good(checkPeers, "%d other nodes answer", len(nodes)), n.examineWayIn(ctx)}
}

// examineWayIn asks nodes of different operators to dial this one.
func (n *Node) examineWayIn(ctx context.Context) Finding {
	if len(n.announcedPorts()) == 0 {
		return bad(checkDialBack, "set `listen` in node.toml", "the node announces no address")
	}
	r := n.wayIn.Ask(ctx)
	if r.Elsewhere && r.Reached == 0 {
		return bad(checkDialBack, "set `announce` in node.toml to the address that others can reach, or remove it", "%s", r.Why)
	}
	if r.Confirmed && r.State() == wayin.Open {
		return good(checkDialBack, "%s", r)
	}
	return judgeWayIn(r.Reached, r.Asked, r.Seen, r.Why, n.host.Addrs())
}

func judgeWayIn(reached, asked int, seen []string, why string, told []string) Finding {
	switch {
	case asked == 0:
		return skipped(checkDialBack, "no other node answered the request to dial back")
	case reached == 0:
		return bad(checkDialBack, "open the port in the firewall and router", "%d nodes see this one at %s and cannot connect to %s", asked, strings.Join(seen, ", "), why)
	case reached < asked:
		return dubious(checkDialBack, "open the port in the firewall and router", "%d of %d nodes can connect; the others cannot connect to %s", reached, asked, why)
	case !tells(told, seen):
		return dubious(checkDialBack, "set `announce` in node.toml to the address that others can reach", "other nodes can connect at %s, but the node announces only %s", strings.Join(seen, ", "), strings.Join(peers.BareAddrs(told), ", "))
	}
	return good(checkDialBack, "%d nodes can connect at %s", reached, strings.Join(seen, ", "))
}

// tells reports whether one of the addresses that others are told is one that they see,
// or a name, which may stand for it.
func tells(told, seen []string) bool {
	return slices.ContainsFunc(peers.BareAddrs(told), func(addr string) bool {
		part := strings.Split(addr, "/")
		return len(part) > 2 && (strings.HasPrefix(part[1], "dns") || slices.Contains(seen, part[2]))
	})
}
