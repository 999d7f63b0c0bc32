package vault_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/devices"
	"holdfast/vault/snapshot"
)

func TestCopyAfterATheft(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := newNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := createWith(t, n, func(*vault.CreateOptions) {})
	writeRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.joined("till", devices.NewDevice{Rights: ledger.Full})
	own, genuine, thief := m.backup(dir).ID(), till.backup(dir).ID(), till.readyToCarry()
	defer thief.Close()
	fake := carryNamed(t, thief, genuine, snapshot.Compacted, "orders")
	shop, archive := m.readyToCarry(), createVault(t, n).readyToCarry()
	defer shop.Close()
	defer archive.Close()
	runCopy(t, shop, archive, carry.Selection{})
	if _, err := shop.Registry.RevokeDevice(ctx, m.kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	m.forget(shop, m.owner(), own)
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 1, 1} {
		t.Errorf("a revoked device's replacement hides the original: %v", got)
	}
	m.requestDeletion(shop, fake)
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("after a false compaction was undone: %v", got)
	}

	m.forget(shop, m.owner(), genuine)
	back, err := carry.PlanCopy(ctx, archive, shop, carry.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	if len(back.Todo) != 0 || len(back.Skipped) != 1 || back.Deleted != 1 {
		t.Errorf("on the way back: %d to copy, %d skipped, %d deleted", len(back.Todo), len(back.Skipped), back.Deleted)
	}
}

func TestCopyNoticesTheUndoingOfAReplacementUnderAnotherHost(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := newNetwork(t, 4, 4), t.TempDir()
	m := createWith(t, n, func(*vault.CreateOptions) {})
	writeRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.joined("till", devices.NewDevice{Rights: ledger.Full})
	genuine, thief := till.backup(dir).ID(), till.readyToCarry()
	defer thief.Close()
	v := readNamed(t, thief, genuine)
	defer v.Close()
	lie := vault.CarryOf(v, snapshot.Compacted, func(at string, _ *snapshot.Node) bool { return filepath.Base(at) == "orders" })
	lie.Info.Host += "x"
	fake, err := thief.Backup(t.Context(), vault.Backup{Carry: lie})
	if err != nil {
		t.Fatal(err)
	}
	shop, archive := m.readyToCarry(), createVault(t, n).readyToCarry()
	defer shop.Close()
	defer archive.Close()
	runCopy(t, shop, archive, carry.Selection{})
	m.requestDeletion(shop, fake.ID())
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("the original counts as copied: %v", got)
	}
}
