//go:build slow

package vault_test

import (
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
)

// The times at which an owner can act.
const (
	beforeDrain = iota
	afterDrain
	whileDown
	afterReturn
	last
)

// One node leaves several vaults, whose owners act in different orders.
func TestDrainEndsInEveryOrder(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetworkOf(t, 5, func(name string, c *nodeconfig.Config) {
		hasty(name, c)
		c.RepairAfter, c.RepairTurn = nodeconfig.Duration(20*time.Second), nodeconfig.Duration(2*time.Second)
	})
	census := charterInForce(clienttest.CreateVault(t, n)) // only to learn the operators' keys
	all := census.Members
	old, other := []ident.PublicKey{all[3].Operator}, []ident.PublicKey{all[4].Operator}
	names, err := n.Targets("operator=" + all[3].Name)
	if err != nil {
		t.Fatal(err)
	}
	dir := n.NodeDir(names[0])
	replace := charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{old[0]: other[0]}}
	orders := []map[int]charters.Change{
		{beforeDrain: replace},
		{afterDrain: replace},
		{whileDown: replace},
		{beforeDrain: {Admit: other}, last: replace},
		{beforeDrain: {Add: other}, afterReturn: {Expel: old}},
	}
	var owners []*clienttest.Merchant
	data := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(data, "file"), 100_000)
	for range orders {
		m := createOn(t, n, 0, all[0].Operator, all[1].Operator, all[2].Operator, old[0])
		m.Backup(data)
		owners = append(owners, m)
	}
	act := func(when int) {
		for i, order := range orders {
			if c, ok := order[when]; ok {
				mustChange(owners[i], c)
			}
		}
	}
	act(beforeDrain)
	if err := policy.Drain(dir, time.Now(), census.ID()); err != nil {
		t.Fatal(err)
	}
	act(afterDrain)
	if d := drainUntil(t, dir, func(*drain.Status) bool { return true }); d.Done {
		t.Fatal("the drain is done while a vault has no other operator")
	}
	breakOperator(t, n, all[3].Name)
	act(whileDown)
	if _, err := n.Heal(t.Context(), names[0]); err != nil {
		t.Fatal(err)
	}
	act(afterReturn)
	if d := drainUntil(t, dir, func(d *drain.Status) bool { return d.Done }); d.Left() {
		t.Fatal("the node has left while it votes")
	}
	act(last)
	drainUntil(t, dir, (*drain.Status).Left)
	if _, err := n.Break(t.Context(), testnet.Wipe, names[0]); err != nil {
		t.Fatal(err)
	}
	for _, m := range owners {
		wantWhole(m)
	}
}

// drainUntil waits for a state of a node's drain.
func drainUntil(t *testing.T, dir string, ok func(*drain.Status) bool) *drain.Status {
	t.Helper()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for limit := time.Now().Add(5 * time.Minute); ; <-tick.C {
		s, err := node.Ask(t.Context(), dir)
		if err == nil && s.Drain != nil && ok(s.Drain) {
			return s.Drain
		}
		if time.Now().After(limit) {
			t.Fatalf("the drain does not get on: %+v, %v", s.Drain, err)
		}
	}
}
