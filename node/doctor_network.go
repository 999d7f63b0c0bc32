package node

import (
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/internal/remedy"
	"holdfast/node/peers"
	"holdfast/node/wayin"
)

// examineNetwork says who answers now, and whether they can reach this node.
func (n *Node) examineNetwork(ctx context.Context) []Finding {
	answering := len(n.neighbours.LookNow(ctx))
	if answering == 0 {
		return append(n.examinePeers(ctx, 0), skipped(checkDialBack, "no other node is available for the test"))
	}
	wayIn := n.examineWayIn(ctx)
	if wayIn.Result == Bad && onlyLoopback(n.config.Listen) && len(n.config.Announce) == 0 {
		wayIn = bad(checkDialBack, remedy.Remedy{Text: hintListen}, "other nodes cannot connect, because the node listens only on loopback")
	}
	// A node that has greeted this one counts as answering until a request shows that it refuses it.
	if refusals, _ := n.host.Refusals(); refusals > 0 && wayIn.Result == Skipped {
		answering = max(answering-refusals, 0)
	}
	found := append(n.examinePeers(ctx, answering), wayIn)
	if n.isSoleEntrance() {
		found = append(found, dubious(checkPeers, hintSoleEntrance(), "%s", textSoleEntrance))
	}
	return found
}

// dialMemory is longer than another node answers a dial-back with the result of its last dial.
const dialMemory = 11 * time.Second

// askAfresh asks twice if others get through to an address that the node announces, and also say that
// they cannot: that is what they remember from before a port was opened.
func (n *Node) askAfresh(ctx context.Context) wayin.Report {
	r := n.wayIn.Ask(ctx)
	if !r.Elsewhere || !tells(n.host.Addrs(), r.Seen) {
		return r
	}
	select {
	case <-ctx.Done():
		return r
	case <-time.After(dialMemory):
		return n.wayIn.Ask(ctx)
	}
}

// examineWayIn asks nodes of different operators to dial this one.
func (n *Node) examineWayIn(ctx context.Context) Finding {
	if len(n.announcedPorts()) == 0 {
		return bad(checkDialBack, remedy.Stepf("set `listen` in node.toml"), "the node announces no address")
	}
	r := n.askAfresh(ctx)
	if r.State() == wayin.Relayed {
		return good(checkDialBack, "%s", r)
	}
	if r.State() == wayin.Partly && r.Reached == r.Asked { // over IPv6
		return dubious(checkDialBack, remedy.Stepf("ask an operator with IPv4, IPv6 and an open port to relay"), "%s", r)
	}
	if r.Elsewhere && r.Reached == 0 {
		return bad(checkDialBack, remedy.Stepf("set `announce` in node.toml to the address that others can reach, or remove it"), "%s", r.Why)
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
		return bad(checkDialBack, remedy.Stepf("open the port in the firewall and router"), "%d nodes see this one at %s and cannot connect to %s", asked, strings.Join(seen, ", "), why)
	case reached < asked:
		return dubious(checkDialBack, remedy.Stepf("open the port in the firewall and router"), "%d of %d nodes can connect; the others cannot connect to %s", reached, asked, why)
	case !tells(told, seen):
		return dubious(checkDialBack, remedy.Stepf("set `announce` in node.toml to the address that others can reach"), "other nodes can connect at %s, but the node announces only %s", strings.Join(seen, ", "), strings.Join(peers.BareAddrs(told), ", "))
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
