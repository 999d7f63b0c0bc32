package p2p

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
)

// ofOperator makes a node one of an operator's.
func ofOperator(t testing.TB, operator ident.PrivateKey) option {
	return func(c *Config, _ *timing) { c.Certificate = certifyBy(t, operator, c.Key.Public(), nil) }
}

// wasDialled reports whether a host has dialled another one, of which it has no answer.
func wasDialled(h, other *Host) bool {
	h.dials.mu.Lock()
	defer h.dials.mu.Unlock()
	_, ok := h.dials.tried[other.host.ID()]
	return ok
}

// announcedTo waits until so many nodes are announced under a key.
func announcedTo(t testing.TB, h *Host, key ident.CID, nodes int) {
	t.Helper()
	c, err := foreign(key)
	if err != nil {
		t.Fatal(err)
	}
	until(t, "announcements", func() bool {
		known, err := h.table().ProviderStore().GetProviders(t.Context(), c.Hash())
		return err == nil && len(known) == nodes
	})
}

// Who looks for an operator finds his nodes, all of them and no others, knowing only a
// bootstrap node.
func TestOperatorIsFoundByKey(t *testing.T) {
	shop, other := newKey(t), newKey(t)
	first := start(t)
	boot := withBootstrap(first.Addrs()...)
	nodes := []*Host{start(t, boot, ofOperator(t, shop)), start(t, boot, ofOperator(t, shop)), start(t, boot, ofOperator(t, other)), start(t, boot)}
	meshed(t, append(nodes, first)...)
	announcedTo(t, first, operatorKey(testNetwork, shop.Public()), 2)
	c := start(t, asClient(), boot)
	found, err := c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): nil}})
	if got := names(found); err != nil || len(found) != 2 || !got[nodes[0].ID()] || !got[nodes[1].ID()] {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
	if found, err = c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{newKey(t).Public(): nil}}); err != nil || len(found) != 0 {
		t.Errorf("of an operator without nodes %d are found: %v", len(found), err)
	}
	few := Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): nil, other.Public(): nil}, Each: 1}
	if found, err = c.NodesOf(t.Context(), few); err != nil || len(found) != 2 || found[0].Certificate.Operator == found[1].Certificate.Operator {
		t.Errorf("one node of each of two operators: %d, %v", len(found), err)
	}
}

// A stranger who accepts connections and says nothing is not dialled by who knows where its
// operators' nodes were, and not waited for by who looks for them.
func TestStrangerCostsNothing(t *testing.T) {
	nodes := cluster(t, 4)
	meshed(t, nodes...)
	announcedTo(t, nodes[0], rendezvous(testNetwork), 4)
	addr := nodes[3].Addrs()[0]
	nodes[3].Close()
	mute(t, addr)
	q := Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	var reached []string
	for _, h := range nodes[:3] {
		cert, _ := checkCertificate(h.Certificate, h.ID(), testNetwork)
		q.Operators[cert.Operator] = []ident.PublicKey{h.ID()}
		reached = append(reached, h.Addrs()...)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience/2)
	defer cancel()
	known := start(t, asClient(), func(c *Config, _ *timing) { c.Reached = reached })
	q.Recent = true
	if found, err := known.NodesOf(ctx, q); err != nil || len(found) != 3 || wasDialled(known, nodes[3]) {
		t.Errorf("%d of 3 nodes are found; the stranger is dialled %v: %v", len(found), wasDialled(known, nodes[3]), err)
	}
	fresh := start(t, asClient(), withBootstrap(nodes[0].Addrs()...))
	q.Recent = false
	if found, err := fresh.NodesOf(ctx, q); err != nil || len(found) != 3 || !wasDialled(fresh, nodes[3]) { // it waits for half as long as a host for one node
		t.Errorf("%d of 3 nodes are found beside a stranger that says nothing; it is dialled %v: %v", len(found), wasDialled(fresh, nodes[3]), err)
	}
}

// Anybody can announce himself under an operator's key, and is not taken for one of his nodes.
func TestFalseNodeOfAnOperator(t *testing.T) {
	shop := newKey(t)
	first := start(t)
	his := start(t, withBootstrap(first.Addrs()...), ofOperator(t, shop))
	meshed(t, first, his)
	if err := first.announce(t.Context(), first.table(), operatorKey(testNetwork, shop.Public())); err != nil {
		t.Fatal(err)
	}
	announcedTo(t, first, operatorKey(testNetwork, shop.Public()), 2)
	c := start(t, asClient(), withBootstrap(first.Addrs()...))
	q := Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): {first.ID()}}} // was believed once
	found, err := c.NodesOf(t.Context(), q)
	if err != nil || len(found) != 1 || found[0].Certificate.Node != his.ID() {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
}

// A node of an earlier version announces itself to everybody, and not under its operator's key.
func TestOperatorWithEarlierNodesIsFound(t *testing.T) {
	shop := newKey(t)
	nodes := cluster(t, 2)
	old := start(t, ofOperator(t, shop), withBootstrap(nodes[0].Addrs()...), withTiming(func(t *timing) { t.quiet = time.Hour }))
	until(t, "its first neighbour", func() bool { return tableSize(old) > 0 })
	if err := old.announce(t.Context(), old.table(), rendezvous(testNetwork)); err != nil {
		t.Fatal(err)
	}
	c := start(t, asClient(), withBootstrap(nodes[0].Addrs()...))
	found, err := c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): nil}})
	if err != nil || len(found) != 1 || found[0].Certificate.Node != old.ID() {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
}

// A node that has moved is found by its operator's key, though where it was accepts
// connections and says nothing.
func TestOperatorMoves(t *testing.T) {
	shop := newKey(t)
	nodes := cluster(t, 2)
	boot := withBootstrap(nodes[0].Addrs()...)
	was := start(t, boot, ofOperator(t, shop))
	meshed(t, append(nodes, was)...)
	addrs := was.Addrs()
	was.Close()
	mute(t, addrs[0])
	is := start(t, boot, withKey(was.Key), withCertificate(was.Certificate))
	meshed(t, append(nodes, is)...)
	until(t, "its new address", func() bool {
		n, err := nodes[0].record(t.Context(), is.ID())
		return err == nil && len(n.Addrs) == 1 && strings.HasPrefix(is.Addrs()[0], n.Addrs[0]+"/")
	})
	c := start(t, asClient(), boot, func(c *Config, _ *timing) { c.Reached = addrs }, impatient())
	q := Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): {is.ID()}}, Recent: true}
	if found, err := c.NodesOf(t.Context(), q); err != nil || len(found) != 1 {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
}

func TestNodesOfNobodyInReach(t *testing.T) {
	c := build(t, asClient())
	if _, err := c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{newKey(t).Public(): nil}}); !errors.Is(err, ErrUnreachable) {
		t.Error(err)
	}
}

// What is kept where there is no room is what is near the node's own place in the DHT.
func TestShelfIsWhereTheNodeIs(t *testing.T) {
	h := build(t)
	if got := string(h.shelf.place[:]); got != string(h.table().PeerKey()) {
		t.Error("the shelf measures distances from another place than the DHT")
	}
}

// Nodes that are announced under an operator's key, and say nothing, do not end the search for him.
func TestSilentAnnouncersHideNoOperator(t *testing.T) {
	shop := newKey(t)
	nodes := cluster(t, 2)
	meshed(t, nodes...)
	key := operatorKey(testNetwork, shop.Public())
	if err := nodes[1].announce(t.Context(), nodes[1].table(), key); err != nil {
		t.Fatal(err)
	}
	announcedTo(t, nodes[0], key, 1)
	nodes[1].Close()
	boot := withBootstrap(nodes[0].Addrs()...)
	his := start(t, ofOperator(t, shop), boot, withTiming(func(t *timing) { t.quiet = time.Hour })) // as if crowded out there
	meshed(t, nodes[0], his)
	c := start(t, asClient(), boot)
	found, err := c.NodesOf(t.Context(), Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): nil}})
	if err != nil || len(found) != 1 || found[0].Certificate.Node != his.ID() {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
}

// A node that refuses shards still announces its last few megabytes.
func TestANearlyFullNodeHidesNoNewOne(t *testing.T) {
	shop := newKey(t)
	old := start(t, ofOperator(t, shop), func(c *Config, _ *timing) { c.Space = func() int64 { return 4 << 20 } })
	added := start(t, withBootstrap(old.Addrs()...), ofOperator(t, shop))
	meshed(t, old, added)
	announcedTo(t, old, operatorKey(testNetwork, shop.Public()), 2)
	c := start(t, asClient(), func(c *Config, _ *timing) { c.Reached = old.Addrs() })
	q := Search{Operators: map[ident.PublicKey][]ident.PublicKey{shop.Public(): {old.ID()}}, Recent: true}
	until(t, "both nodes", func() bool {
		found, _ := c.NodesOf(t.Context(), q)
		return len(found) == 2
	})
}
