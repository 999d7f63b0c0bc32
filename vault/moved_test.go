//go:build slow

package vault_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// quickRepair makes nodes repair what has been away for a second.
func quickRepair(_ string, c *nodeconfig.Config) {
	second := nodeconfig.Duration(time.Second)
	c.RepairAfter, c.RepairTurn, c.AuditEvery, c.InventoryEvery = second, second, second, second
}

// A shard that the network has brought back is found where it is now: the status counts
// it, a backup that needs it is whole, and an empty machine reads it without asking the
// one who had it before.
func TestReadersFollowRepair(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 6, Node: quickRepair})
	m := clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: erasure.Code{K: 2, N: 4}, Retention: time.Hour, Rights: ledger.Full, Device: "machine",
		Options: m.Options(), KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 5)
	m.Backup(tree)
	before := statusOf(m)
	if !before.Whole() || before.Report.Worst.Live != 4 {
		t.Fatalf("before: %+v", before.Report)
	}
	first := before.Holders[0].Name
	breakOperator(t, n, first)
	after := statusUntil(m, func(st status.Status) bool { return st.Whole() && byOperator(st)[first] == 0 })
	if after.Report.Shards != before.Report.Shards {
		t.Errorf("%d shards, before %d", after.Report.Shards, before.Report.Shards)
	}
	if r := m.Backup(tree); r.Durability.Missing != 0 || r.Durability.MinShards != 4 {
		t.Errorf("a backup on what was repaired: %+v", r.Durability)
	}
	empty := clienttest.EmptyMachine(t, n)
	var asked bytes.Buffer
	empty.Log = slog.New(slog.NewTextHandler(&locked{w: &asked}, &slog.HandlerOptions{Level: slog.LevelDebug}))
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()}); err != nil {
		t.Fatal(err)
	}
	empty.Restore("latest", tree)
	if gone := before.Holders[0].Node; strings.Contains(asked.String(), "a holder failed\" node="+gone.String()) {
		t.Errorf("node %s is asked for what it does not hold any more", gone)
	}
}

// locked lets several goroutines write.
type locked struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *locked) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}

func breakOperator(t *testing.T, n *testnet.Network, operator string) {
	t.Helper()
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+operator); err != nil {
		t.Fatal(err)
	}
}

func byOperator(st status.Status) map[string]int64 {
	out := map[string]int64{}
	for _, h := range st.Holders {
		out[h.Name] += h.Shards
	}
	return out
}

func statusOf(m *clienttest.Merchant) status.Status {
	return statusUntil(m, func(status.Status) bool { return true })
}

// statusUntil asks again until the answer is as wanted.
func statusUntil(m *clienttest.Merchant, want func(status.Status) bool) status.Status {
	m.T.Helper()
	ctx, cancel := context.WithTimeout(m.T.Context(), 2*time.Minute)
	defer cancel()
	s := m.Open()
	defer s.Close()
	for {
		if _, err := s.Replica.Sync(ctx); err != nil {
			m.T.Fatal(err)
		}
		st, err := s.Inspector.Status(ctx, status.StatusSamples)
		if err != nil {
			m.T.Fatal(err)
		}
		if want(st) {
			return st
		}
	}
}
