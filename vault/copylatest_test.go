package vault_test

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/snapshot"
)

func TestLatestNamesNoThiefsSnapshot(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n, dir, ctx := newNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := createVault(t, n)
	writeRandom(t, filepath.Join(dir, "orders"), 100)
	id := m.joined("web", devices.NewDevice{Rights: ledger.Append}).backup(dir).ID()
	from, to := m.readyToCarry(), createVault(t, n).readyToCarry()
	defer from.Close()
	defer to.Close()

	carryNamed(t, from, id, snapshot.Rewritten, "orders")
	must(os.Truncate(filepath.Join(from.Home.VaultDir(from.Profile.Name), "signed"), 0))
	latest, err := from.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{})
	must(err)
	hosts, err := from.Catalog.AllHosts(ctx, catalog.Filter{})
	must(err)
	choice, err := from.Catalog.Choice(ctx, catalog.Filter{})
	must(err)
	mounted, err := choice.Latest(choice.All)
	must(err)
	for i, snap := range append(hosts.Snapshots(), latest, mounted) {
		if snap.ID() != id {
			t.Errorf("choice %d is what another machine has signed", i)
		}
	}

	_, err = from.Registry.RevokeDevice(ctx, m.kit.Entropy, "web")
	must(err)
	if got := runCopy(t, from, to, carry.Selection{Refs: []string{catalog.Latest}}); got != [3]int{0, 0, 1} {
		t.Errorf("the latest of a revoked device: %v", got)
	}
	if got := runCopy(t, from, to, carry.Selection{Refs: []string{id[:8]}}); got != [3]int{1, 0, 0} {
		t.Errorf("by its ID: %v", got)
	}
}
