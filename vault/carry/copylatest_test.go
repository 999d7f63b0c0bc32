//go:build slow

package carry_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

func TestLatestNamesNoThiefsSnapshot(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	id := m.Joined("web", devices.NewDevice{Rights: ledger.Append}).Backup(dir).ID()
	from, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()

	_, err := from.Registry.RevokeDevice(ctx, m.Kit.Entropy, "web")
	must(err)
	if got := runCopy(t, from, to, carry.Selection{Refs: []string{catalog.Latest}}); got != [3]int{0, 0, 1} {
		t.Errorf("the latest of a revoked device: %v", got)
	}
	if got := runCopy(t, from, to, carry.Selection{Refs: []string{id[:8]}}); got != [3]int{1, 0, 0} {
		t.Errorf("by its ID: %v", got)
	}

	third := clienttest.CreateVault(t, n).ReadyToCarry()
	defer third.Close()
	runCopy(t, from, third, carry.Selection{Refs: []string{id}})
	for _, s := range []*vault.Session{from, to, third} {
		genuine, err := s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{})
		must(err)
		path := filepath.Join(s.Replica.Home.VaultDir(s.Replica.Profile.Name), "signed")
		s.Replica.FindForeign()
		before, err := os.ReadFile(path)
		must(err)
		if s == third { // an ordinary backup under the same host name
			_, err = backuprun.Run(ctx, s, backuprun.Backup{Paths: []string{dir}})
			must(err)
		} else {
			v := clienttest.ReadNamed(t, s, genuine.ID())
			claim := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
			claim.Info.Carried.From, claim.Info.Carried.First = "a later backup", ""
			claim.Info.Carried.Time = snapshot.TimeOf(genuine.When().Add(time.Hour))
			_, err = backuprun.Run(ctx, s, backuprun.Backup{Carry: claim})
			v.Close()
			must(err)
		}
		must(os.WriteFile(path, before, 0o600))
		expectForeignNewest(t, s.Catalog, genuine.ID())
	}
}

func expectForeignNewest(t *testing.T, cat *catalog.Catalog, genuine string) {
	t.Helper()
	if _, err := cat.Resolve(t.Context(), catalog.Latest, catalog.Filter{}); !errors.Is(err, catalog.ErrForeign) {
		t.Errorf("latest: %v", err)
	}
	choice, err := cat.Choice(t.Context(), catalog.Filter{})
	if err == nil {
		_, err = choice.Latest(choice.All)
	}
	if !errors.Is(err, catalog.ErrForeign) {
		t.Errorf("latest in a mount: %v", err)
	}
	if both, err := cat.NewestOrForeign(t.Context(), catalog.Filter{}); err != nil || len(both) != 2 {
		t.Errorf("%d would be taken out of the trash: %v", len(both), err)
	}
	hosts, err := cat.AllHosts(t.Context(), catalog.Filter{})
	if got := hosts.Snapshots(); err != nil || len(hosts.Closed) != 1 || len(got) != 1 || got[0].ID() != genuine {
		t.Errorf("all hosts: %d chosen, %d reported, %v", len(got), len(hosts.Closed), err)
	}
}

func TestRewriteMakesNoOtherDevicesClaimACopy(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m, archive := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	thief := archive.Joined("thief", devices.NewDevice{Rights: ledger.Full})
	id, junk, s := m.Backup(dir).ID(), thief.Backup(dir).ID(), thief.ReadyToCarry()
	defer s.Close()
	v := clienttest.ReadNamed(t, s, junk)
	defer v.Close()
	claim := backuprun.CarryOf(v, snapshot.Copied, snapshot.Copier{})
	claim.Info.Carried.From, claim.Info.Carried.Height = id, 1
	forged, err := backuprun.Run(t.Context(), s, backuprun.Backup{Carry: claim})
	if err != nil {
		t.Fatal(err)
	}
	from, to := m.ReadyToCarry(), archive.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	clienttest.CarryNamed(t, to, forged.ID(), snapshot.Rewritten, "secret")
	if got := runCopy(t, from, to, carry.Selection{}); got != [3]int{1, 0, 0} {
		t.Errorf("to copy, present and skipped: %v", got)
	}
}
