package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/audit"
	"holdfast/node/wayin"
	"holdfast/p2p"
)

// This file holds what follows from whether a node can be dialled: this one, by the word of
// others, and others, by this node's own attempts.
//
// SPEC: A member MUST NOT count a holder as serving unless it has itself opened a connection to it within the last
// hour. A steward gives no shards to a node it cannot dial.

// ReachStatus is whether others can dial this node.
type ReachStatus struct {
	State   string    `json:"state"`             // open, partly, relayed, shut, or unknown
	Since   time.Time `json:"since,omitzero"`    // when this state began
	Checked time.Time `json:"checked,omitzero"`  // when it was last tested
	Asked   int       `json:"asked"`             // nodes that were asked to dial this one, and have answered
	Reached int       `json:"reached"`           // of these, got through
	Seen    []string  `json:"seen_at,omitempty"` // IP addresses at which they see this node
	Text    string    `json:"text"`              // the state in words
	Router  string    `json:"router,omitempty"`  // what came of asking the router to pass the port on

	Relays   []RelayStatus `json:"relays,omitempty"`   // through which others reach this node
	Via      []string      `json:"via,omitempty"`      // its complete addresses through these relays
	Relaying int           `json:"relaying,omitempty"` // nodes that are reached through this one

	Ways         []string `json:"ways,omitempty"`          // the addresses that its lines hold, the best first
	SoleEntrance bool     `json:"sole_entrance,omitempty"` // all other nodes depend on its address, and it has no host name
}

// RelayStatus is a node that relays for this one.
type RelayStatus struct {
	Node     string `json:"node"`     // its node key
	Operator string `json:"operator"` // the name of its operator
}

// watchWayIn makes what asks others to dial this node.
func (n *Node) watchWayIn() *wayin.Watch {
	return wayin.New(wayin.Config{
		Network: hostOf{n}, Operator: n.keys.Cert.Operator, Every: min(wayin.DefaultEvery, n.config.AuditEvery.Or(audit.DefaultEvery)),
		Now: n.now, Changed: func(ctx context.Context) { _ = n.host.Tell(ctx) }, Log: n.log,
		Relays: func() []ident.PublicKey { return n.host.Relays() }, UseRelays: func(wanted bool) { n.host.UseRelays(wanted) },
		SetClosed: func(closed p2p.Families) { n.host.SetClosed(closed) },
	})
}

// withRelays completes the host's configuration: relaying for others, and a new verdict as soon as
// this node's own relays change.
func (n *Node) withRelays(c p2p.Config) p2p.Config {
	c.Relay, c.Relayed, c.Reserved = n.relays, n.throttle.Relay, n.wayIn.Loop.Trigger
	return c
}

// relays reports whether this node offers to relay. The host declines by itself while it needs relays.
func (n *Node) relays() bool {
	if n.config.Relay == nil {
		return n.policy.Closed()
	}
	return *n.config.Relay
}

// hostOf is the host of a node that is being assembled: what the host tells others depends on
// what they have said of it.
type hostOf struct{ node *Node }

func (h hostOf) DialBack(ctx context.Context, node ident.PublicKey, ports []uint16) (p2p.DialBack, error) {
	return h.node.host.DialBack(ctx, node, ports)
}
func (h hostOf) Known() []p2p.Node { return h.node.host.Known() }
func (h hostOf) Addrs() []string   { return h.node.host.Addrs() }

func (n *Node) reachStatus() (ReachStatus, wayin.Report) {
	r, since := n.wayIn.Report()
	s := ReachStatus{
		State: string(r.State()), Since: since, Checked: r.Checked, Asked: r.Asked, Reached: r.Reached, Seen: r.Seen, Text: r.String(),
	}
	s.Router, _ = n.host.Router()
	for _, relay := range r.Relays {
		s.Relays = append(s.Relays, RelayStatus{relay.Node.String(), relay.Operator})
	}
	direct := n.host.Addrs()
	s.Via = slices.DeleteFunc(n.host.Dialable(), func(a string) bool { return slices.Contains(direct, a) })
	s.Relaying, s.Ways, s.SoleEntrance = len(n.host.Relaying()), n.host.OwnWays(), n.isSoleEntrance()
	return s, r
}

// ofReach is critical: nobody can read what such a node holds.
func ofReach(s Status) []Alert {
	if s.Reach.State != string(wayin.Shut) {
		return nil
	}
	hint := remedy.Stepf("open the port in the firewall and router, or set `announce` in node.toml to the address that others can reach; %v tries again", remedy.Command{"node", "doctor"})
	if s.Reach.Router == "" {
		hint = remedy.Stepf("%v; `router = \"auto\"` in node.toml makes the node request port forwarding from the router", hint)
	}
	return []Alert{{
		Severity: Critical, Category: "network", about: "way in", Text: s.wayIn.ShutText(), wait: aloneFor, // a relay may be restarting
		Remedy: remedy.Stepf("%v; or ask an operator with an open port to set `relay = true`", hint),
		Detail: strings.Trim(s.wayIn.Why+"; "+s.Reach.Router, "; "),
	}}
}

// checkReachable is the line of /readyz that says whether others can dial this node.
const checkReachable = "reachable"

func (n *Node) reachable() check {
	r, _ := n.wayIn.Report()
	return check{checkReachable, r.State() != wayin.Shut, map[bool]string{true: "ok (", false: "no ("}[r.State() != wayin.Shut] + r.String() + ")"}
}

// provedFor bounds for how long it counts that another node could be dialled.
const (
	provedMost  = time.Hour
	provedLeast = 5 * time.Second
)

// dialled returns nil if this node can open a connection to another one, or cannot judge that.
func (n *Node) dialled(ctx context.Context, node ident.PublicKey) error {
	within := min(max(n.config.AuditEvery.Or(audit.DefaultEvery)/2, provedLeast), provedMost)
	if err := n.host.Dialled(ctx, node, within); !errors.Is(err, p2p.ErrFamily) {
		return err
	}
	return nil
}

// dialAtOnce is how many nodes are dialled at the same time to see whether that is possible.
const dialAtOnce = 32

// shut returns which of some nodes that answer cannot be dialled: they are connected only because
// they have opened the connection.
func (n *Node) shut(ctx context.Context, all []p2p.Node) map[ident.PublicKey]bool {
	failed := fan.Map(all, dialAtOnce, func(one p2p.Node) bool { return n.dialled(ctx, one.Certificate.Node) != nil })
	shut := map[ident.PublicKey]bool{}
	for i, one := range all {
		if failed[i] {
			shut[one.Certificate.Node] = true
		}
	}
	return shut
}

// dialledOf leaves of some nodes that answer those that can be dialled.
func (n *Node) dialledOf(ctx context.Context, all []p2p.Node) []p2p.Node {
	shut := n.shut(ctx, all)
	return slices.DeleteFunc(all, func(one p2p.Node) bool { return shut[one.Certificate.Node] })
}
