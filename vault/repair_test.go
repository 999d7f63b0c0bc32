//go:build slow

package vault_test

import (
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/local"
)

// hasty sets what a network waits for to seconds.
func hasty(_ string, c *nodeconfig.Config) {
	c.AuditEvery, c.InventoryEvery = nodeconfig.Duration(time.Second), nodeconfig.Duration(time.Second)
	c.RepairAfter = nodeconfig.Duration(2 * time.Second)
}

func newHastyNetwork(t testing.TB, nodes int) *testnet.Network { return newNetworkOf(t, nodes, hasty) }

func newNetworkOf(t testing.TB, nodes int, of func(string, *nodeconfig.Config)) *testnet.Network {
	t.Helper()
	return clienttest.StartNetwork(t, testnet.Config{Nodes: nodes, Node: of})
}

func createCoded(t testing.TB, n *testnet.Network, code erasure.Code) *clienttest.Merchant {
	t.Helper()
	m := clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap()[:1], Code: code, Retention: time.Hour, Rights: ledger.Full, Device: "machine", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// healthOf asks every node for every shard.
func healthOf(m *clienttest.Merchant, part float64) check.Health {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	if _, err := s.Replica.Sync(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	h, err := check.Run(m.T.Context(), s, check.Options{ReadData: part})
	if err != nil {
		m.T.Fatal(err)
	}
	return h
}

// wantWhole waits until every shard of every segment is there.
func wantWhole(m *clienttest.Merchant) {
	m.T.Helper()
	var last check.Health
	deadline := time.Now().Add(3 * time.Minute)
	for last = healthOf(m, 0); last.Present < last.Shards+last.Unplaced; last = healthOf(m, 0) {
		if time.Now().After(deadline) {
			m.T.Fatalf("%d of %d shards are there, the worst segment has %d of %d", last.Present, last.Shards, last.Worst, last.N)
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-m.T.Context().Done():
			m.T.FailNow()
		}
	}
	if h := healthOf(m, 1); h.Present != h.Shards || len(h.Bad) > 0 {
		m.T.Errorf("%d of %d shards verify: %v", h.Present, h.Shards, h.Bad)
	}
}

// One of eight is wiped, and nobody does anything: operators that held nothing of its
// segments take its rows.
func TestRepairOntoSpareOperators(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newHastyNetwork(t, 8)
	m := createCoded(t, n, erasure.Code{K: 3, N: 6})
	tree := makeTree(t, 11)
	m.Backup(tree)
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-3"); err != nil {
		t.Fatal(err)
	}
	wantWhole(m)
	m.Restore("latest", tree)
}

// Every operator is needed, and one's volume is lost: when he has made a new one, his
// rows come back to it.
func TestRepairOntoTheHealedNode(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newHastyNetwork(t, 8)
	m := createCoded(t, n, erasure.Code{K: 4, N: 8})
	tree := makeTree(t, 12)
	m.Backup(tree)
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-5"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Heal(t.Context(), "node-5"); err != nil {
		t.Fatal(err)
	}
	wantWhole(m)
	s, err := node.Ask(t.Context(), n.NodeDir("node-5"))
	if err != nil || s.Shards == 0 {
		t.Errorf("the new volume holds %d shards, %v", s.Shards, err)
	}
	m.Restore("latest", tree)
}

// Half of all are lost at once: everything reads, and when they are replaced everything
// is whole again.
func TestRepairAfterHalfIsLost(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := newHastyNetwork(t, 8)
	m := createCoded(t, n, erasure.Code{K: 4, N: 8})
	tree := makeTree(t, 13)
	m.Backup(tree)
	gone := []string{"node-1", "node-4", "node-6", "node-7"}
	for _, name := range gone {
		if _, err := n.Break(t.Context(), testnet.Wipe, name); err != nil {
			t.Fatal(err)
		}
	}
	m.Restore("latest", tree)
	for _, name := range gone {
		if _, err := n.Heal(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	wantWhole(m)
	m.Restore("latest", tree)
}

// Restarts within the grace cost nothing: no shard is rebuilt, and none is moved.
func TestRestartsCostNothing(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetworkOf(t, 6, func(name string, c *nodeconfig.Config) {
		hasty(name, c)
		c.RepairAfter = nodeconfig.Duration(time.Minute)
	})
	m := createCoded(t, n, erasure.Code{K: 2, N: 4})
	m.Backup(makeTree(t, 14))
	for _, name := range n.Names() {
		if err := n.Restart(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	wantWhole(m)
	for _, name := range n.Names() {
		s, err := node.Ask(t.Context(), n.NodeDir(name))
		if err != nil || s.Repair.Rebuilt+s.Repair.Failed != 0 {
			t.Errorf("%s: %+v, %v", name, s.Repair, err)
		}
	}
}

// A node that drains has its shards copied to others, and then lets go of them: every
// one that left is recorded by a quorum and proved by its new holder.
func TestDrainedNodeIsEmptied(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetworkOf(t, 7, func(name string, c *nodeconfig.Config) {
		hasty(name, c)
		c.MovedAfter = nodeconfig.Duration(time.Second)
		c.RepairAfter = nodeconfig.Duration(time.Minute) // a node that is only slow loses no shards
	})
	m := createCoded(t, n, erasure.Code{K: 2, N: 4})
	tree := makeTree(t, 15)
	m.Backup(tree)
	name := ""
	for _, candidate := range n.Names() {
		if s, err := node.Ask(t.Context(), n.NodeDir(candidate)); err == nil && s.Shards > 0 {
			name = candidate
		}
	}
	if err := policy.Drain(n.NodeDir(name), time.Now()); err != nil {
		t.Fatal(err)
	}
	until(t, "the node is empty", func() bool {
		s, err := node.Ask(t.Context(), n.NodeDir(name))
		return err == nil && s.Shards == 0 && s.Drain != nil && s.Drain.Done
	})
	wantWhole(m)
	m.Restore("latest", tree)
}

// until waits for a condition.
func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(time.Minute)
	for !ok() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("%s: not in time", what)
		}
	}
}
