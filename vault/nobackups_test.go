package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/node/settings"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault/devices"
	"holdfast/vault/status"
)

func (m *merchant) wantVerdict(want status.Verdict) {
	m.t.Helper()
	s := m.open()
	defer s.Close()
	standing, err := s.Sync(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	st, err := s.Status(m.t.Context(), status.StatusSamples)
	if got := st.Findings(standing).Verdict(); err != nil || got != want {
		m.t.Errorf("the verdict is %s, not %s: %v", got, want, err)
	}
}

// Nodes with free disks have no room for a backup that their quotas refuse.
func TestUsedUpQuotaIsNotSafe(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := createVault(t, startNetwork(t, testnet.Config{Nodes: 4, Node: func(_ string, c *settings.Config) { c.VaultQuota = 24 << 10 }}))
	fill := func(on *merchant) {
		t.Helper()
		var err error
		for i := 0; err == nil && i < 20; i++ {
			err = on.tryBackup(noise(1, 4000+i))
		}
		if !errors.Is(err, shardrpc.ErrQuota) {
			t.Fatal(err)
		}
	}
	host := m.joined("host", devices.NewDevice{Rights: ledger.Append, Quota: 48 << 10})
	host.wantVerdict(status.VerdictEmpty)
	fill(host)
	host.wantVerdict(status.VerdictNoBackups)
	m.wantVerdict(status.VerdictSafe)
	fill(m)
	m.wantVerdict(status.VerdictNoBackups)
}
