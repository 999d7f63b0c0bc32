package p2p

import (
	"slices"
	"testing"

	ma "github.com/multiformats/go-multiaddr"
)

// All nodes lose their power, and the only one that all of them have on their lists does not
// come back: the others find each other where they were.
func TestNodesFindEachOtherWithoutBootstrapNodes(t *testing.T) {
	nodes := cluster(t, 4)
	meshed(t, nodes...)
	reached, listened, first := make([][]string, len(nodes)), make([][]string, len(nodes)), nodes[0].Addrs()
	for i, h := range nodes {
		listened[i] = h.claims()
		until(t, "connections", func() bool { reached[i] = h.Reached(); return len(reached[i]) == len(nodes)-1 })
	}
	for _, h := range nodes {
		h.Close()
	}
	var back []*Host
	for i := 1; i < len(nodes); i++ {
		again := func(c *Config, _ *timing) { c.Reached = append(reached[i], "garbage") }
		back = append(back, start(t, withKey(nodes[i].Key), withCertificate(nodes[i].Certificate), withListen(listened[i]...), withBootstrap(first...), again))
	}
	meshed(t, back...)
}

// A name is only a node's claim, and stays one after a restart. The guard is asked; nothing is dialled.
func TestRememberedNamesStayClaims(t *testing.T) {
	t.Parallel()
	idle := start(t)
	const name = "/dns4/node.example.net/tcp/80"
	for _, c := range []struct {
		reachedAt string
		inside    bool
	}{{"/ip4/203.0.113.7/tcp/4710", false}, {name, false}, {"/ip4/10.0.0.7/tcp/4710", true}} {
		h, key := &Host{nodes: newDirectory(), host: idle.host}, newKey(t).Public()
		h.dials = newDialGuard(h.nodes, defaultTiming())
		h.recall([]string{JoinAddr(name, key), JoinAddr(c.reachedAt, key)})
		p, _ := peerOf(key)
		if e, _ := h.nodes.get(key); !slices.Contains(e.addrs(), name) {
			t.Errorf("reached at %s: the name is not among %v", c.reachedAt, e.addrs())
		}
		if !h.dials.InterceptAddrDial(p, ma.StringCast("/ip4/203.0.113.8/tcp/80")) {
			t.Errorf("reached at %s: the name may not lead to a public address", c.reachedAt)
		}
		if got := h.dials.InterceptAddrDial(p, ma.StringCast("/ip4/10.0.0.8/tcp/80")); got != c.inside {
			t.Errorf("reached at %s: the name may lead inside: %v", c.reachedAt, got)
		}
	}
}
