//go:build slow

package vault_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

func wantVerdict(m *clienttest.Merchant, want status.Verdict) {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	standing, err := s.Replica.Sync(m.T.Context())
	if err != nil {
		m.T.Fatal(err)
	}
	st, err := s.Inspector.Status(m.T.Context(), status.StatusSamples)
	if got := st.Findings(standing).Verdict(); err != nil || got != want {
		m.T.Errorf("the verdict is %s, not %s: %v", got, want, err)
	}
}

// Nodes with free disks have no room for a backup that their quotas refuse.
func TestUsedUpQuotaIsNotSafe(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Node: func(_ string, c *nodeconfig.Config) { c.VaultQuota = 24 << 10 }}))
	fill := func(on *clienttest.Merchant) {
		t.Helper()
		var err error
		for i := 0; err == nil && i < 20; i++ {
			err = tryBackup(on, noise(1, 4000+i))
		}
		if !errors.Is(err, shardrpc.ErrQuota) {
			t.Fatal(err)
		}
	}
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append, Quota: 48 << 10})
	wantVerdict(host, status.VerdictEmpty)
	fill(host)
	wantVerdict(host, status.VerdictNoBackups)
	wantVerdict(m, status.VerdictSafe)
	fill(m)
	wantVerdict(m, status.VerdictNoBackups)
}

// Nodes refuse a device whose grant has ended. That makes the vault neither safe nor lost.
func TestExpiredDeviceGivesNoVerdict(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	var ahead atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	m := clienttest.CreateVault(t, clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Clock: func(string) func() time.Time { return now }}))
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append, Life: time.Minute})
	host.Now = now
	wantVerdict(host, status.VerdictEmpty)
	ahead.Store(int64(time.Minute))
	s, err := trySync(host)
	if err != nil {
		t.Fatal(err)
	}
	if st, err := s.Inspector.Status(t.Context(), status.StatusSamples); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("status accepts backups: %v, %v", st.AcceptsBackups(), err)
	}
	if _, err := s.Inspector.WhatIf(t.Context(), nil); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("what if: %v", err)
	}
	if _, err := check.Run(t.Context(), s, check.Options{}); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("check: %v", err)
	}
}

// An operator is lost with all its nodes, also those that hold nothing yet.
func TestWhatIfLosesIdleNodes(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s, err := trySync(clienttest.CreateVault(t, clienttest.NewNetwork(t, 5, 4)))
	if err != nil {
		t.Fatal(err)
	}
	for _, member := range s.Replica.Charter().Members {
		loss, err := s.Inspector.WhatIf(t.Context(), []status.Party{{Kind: custody.Operator, Name: member.Name}})
		if err != nil || loss.After.Room.Shards != 3 {
			t.Errorf("without %s, %d shards find room: %v", member.Name, loss.After.Room.Shards, err)
		}
	}
}
