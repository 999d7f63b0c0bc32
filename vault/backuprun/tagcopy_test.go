//go:build slow

package backuprun_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// This test of carry lives here because only the tests of this package can write an unreadable tag record.

func TestFilteredCopyReportsWhatMayMatch(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateVault(t, n)
	m.Joined("web", devices.NewDevice{Rights: ledger.Append})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, from, to := m.Backup(dir), m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	expect := func(what string, f catalog.Filter, copied, skipped int) {
		t.Helper()
		plan, err := carry.PlanCopy(t.Context(), from, to, carry.Selection{Filter: f})
		if err == nil {
			err = plan.Run(t.Context(), backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {})
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := [3]int{len(plan.Todo), plan.Present, len(plan.Skipped)}; got != [3]int{copied, 0, skipped} {
			t.Errorf("%s: copied, present, skipped: %v", what, got)
		}
	}
	hosts, tags, keys := []string{first.Snapshot.Host}, []string{"audit"}, from.Replica.Profile.Identities
	from.Replica.Profile.Identities = to.Replica.Profile.Identities // as if it had missed a rotation
	expect("closed", catalog.Filter{}, 0, 1)
	expect("closed, by host", catalog.Filter{Hosts: hosts}, 0, 1)
	expect("closed, of another device", catalog.Filter{Hosts: hosts, Devices: []string{"web"}}, 0, 0)
	from.Replica.Profile.Identities = keys

	expect("without the tag", catalog.Filter{Tags: tags}, 0, 0)
	if _, err := backuprun.Run(t.Context(), from, backuprun.UnreadableTagRecord()); err != nil {
		t.Fatal(err)
	}
	expect("unknown tags", catalog.Filter{Tags: tags}, 0, 1)
	expect("unknown tags, of another host", catalog.Filter{Tags: tags, Hosts: []string{hosts[0] + "-other"}}, 0, 0)
	expect("unknown tags, by host", catalog.Filter{Hosts: hosts}, 1, 0)
	expect("unknown tags, copied before", catalog.Filter{Tags: tags}, 0, 0)
}
