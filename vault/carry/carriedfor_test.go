//go:build slow

package carry_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
)

func TestDeviceFilterFollowsReplacements(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	web := m.Joined("web", devices.NewDevice{Rights: ledger.Append})
	first, second := web.Backup(dir), web.Backup(dir)
	s, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer s.Close()
	defer to.Close()
	clienttest.CarryNamed(t, s, first.ID(), snapshot.Rewritten, "secret")
	newest := clienttest.CarryNamed(t, s, second.ID(), snapshot.Rewritten, "secret")
	m.RequestDeletion(s, first.ID())
	m.RequestDeletion(s, second.ID())
	ofWeb := catalog.Filter{Devices: []string{"web"}}
	if got := runCopy(t, s, to, carry.Selection{Filter: ofWeb}); got != [3]int{2, 0, 0} {
		t.Errorf("copied, present, skipped: %v", got)
	}
	for device, want := range map[string]int{"web": 2, s.Replica.Device().String(): 0} {
		c, err := s.Forget.Choose(ctx, forget.Forget{Filter: catalog.Filter{Devices: []string{device}}, Policy: retention.Policy{Last: 1}})
		if err != nil || len(c.Leave) != want {
			t.Errorf("a policy for %s lets %d go, want %d: %v", device, len(c.Leave), want, err)
		}
	}
	if got, err := s.Catalog.Resolve(ctx, catalog.Latest, ofWeb); err != nil || got.ID() != second.ID() {
		t.Errorf("latest is not the original, whose deletion is only requested: %v", err)
	}
	m.Forget(s, m.Owner(), second.ID())
	s.Replica.SyncReleases(ctx)
	if got, err := s.Catalog.Resolve(ctx, catalog.Latest, ofWeb); err != nil || got.ID() != newest {
		t.Errorf("latest is not the replacement: %v", err)
	}
	if err := os.Truncate(filepath.Join(s.Replica.Home.VaultDir(s.Replica.Profile.Name), "signed"), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Catalog.Resolve(ctx, catalog.Latest, ofWeb); !errors.Is(err, catalog.ErrForeign) {
		t.Errorf("latest is what another machine has carried with this key: %v", err)
	}
}
