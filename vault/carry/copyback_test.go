//go:build slow

package carry_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

func TestCopyAfterATheft(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Full})
	own, genuine, thief := m.Backup(dir).ID(), till.Backup(dir).ID(), till.ReadyToCarry()
	defer thief.Close()
	fake := clienttest.CarryNamed(t, thief, genuine, snapshot.Compacted, "orders")
	shop, archive := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{own, fake}})
	if _, err := shop.Registry.RevokeDevice(ctx, m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	m.Forget(shop, m.Owner(), own)
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("a revoked device's replacement hides the original: %v", got)
	}
	m.RequestDeletion(shop, fake)
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("after a false compaction was undone: %v", got)
	}

	m.Forget(shop, m.Owner(), genuine)
	back, err := carry.PlanCopy(ctx, archive, shop, carry.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	if len(back.Todo) != 0 || len(back.Skipped) != 1 || back.Deleted != 1 {
		t.Errorf("on the way back: %d to copy, %d skipped, %d deleted", len(back.Todo), len(back.Skipped), back.Deleted)
	}
}

func TestCopyNoticesTheUndoingOfAReplacementUnderAnotherHost(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Full})
	genuine, thief := till.Backup(dir).ID(), till.ReadyToCarry()
	defer thief.Close()
	v := clienttest.ReadNamed(t, thief, genuine)
	defer v.Close()
	lie := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{Exclude: func(at string, _ *snapshot.Node) bool { return filepath.Base(at) == "orders" }})
	lie.Info.Host += "x"
	fake, err := backuprun.Run(t.Context(), thief, backuprun.Backup{Carry: lie})
	if err != nil {
		t.Fatal(err)
	}
	shop, archive := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{fake.ID()}})
	m.RequestDeletion(shop, fake.ID())
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("the original counts as copied: %v", got)
	}
}

func TestCopyOfAThiefsRewriteHidesNoOriginal(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Full})
	genuine, thief := till.Backup(dir).ID(), till.ReadyToCarry()
	defer thief.Close()
	fake := clienttest.CarryNamed(t, thief, genuine, snapshot.Rewritten, "orders")
	shop, archive, third := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	defer third.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{genuine, fake}})
	copies, err := archive.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil || len(copies) != 2 {
		t.Fatal(len(copies), err)
	}
	runCopy(t, archive, third, carry.Selection{Refs: []string{copies[1].ID()}})
	if _, err := shop.Registry.RevokeDevice(ctx, m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	runCopy(t, shop, archive, carry.Selection{})
	if got := runCopy(t, archive, third, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("the original is not reported: %v", got)
	}
}

func TestCopyOfAFalseClaimHidesNoObject(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, ctx := clienttest.NewNetwork(t, 4, 4), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	till, archive := m.Joined("till", devices.NewDevice{Rights: ledger.Full}).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer till.Close()
	defer archive.Close()
	add := func(b backuprun.Backup) backuprun.Result {
		t.Helper()
		r, err := backuprun.Run(ctx, till, b)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	invoice := add(backuprun.Backup{Name: "invoice", Stream: strings.NewReader("true"), Object: true}).Snapshot.Object
	copyAndGet := func() {
		t.Helper()
		shop := m.ReadyToCarry()
		defer shop.Close()
		runCopy(t, shop, archive, carry.Selection{Filter: catalog.Filter{Objects: true}})
		snap, err := archive.Catalog.FindObject(ctx, invoice)
		if err != nil {
			t.Fatal(err)
		}
		v, err := archive.Catalog.Read(ctx, snap, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		var got strings.Builder
		if err := v.WriteObject(ctx, invoice, &got); err != nil || got.String() != "true" {
			t.Errorf("got %q, %v", got.String(), err)
		}
	}
	copyAndGet()
	junk := clienttest.ReadNamed(t, till, add(backuprun.Backup{Name: "invoice", Stream: strings.NewReader("junk"), Object: true}).ID())
	defer junk.Close()
	lie := backuprun.CarryOf(junk, snapshot.Compacted, snapshot.Copier{})
	lie.Info.Object = invoice
	add(backuprun.Backup{Carry: lie})
	copyAndGet()
}

func TestCopyTakesNoRevokedDevicesWord(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Full})
	genuine, thief := till.Backup(dir).ID(), till.ReadyToCarry()
	defer thief.Close()
	v := clienttest.ReadNamed(t, thief, genuine)
	defer v.Close()
	lie := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
	lie.Info.Carried.Time = snapshot.Time{1000}
	fake, err := backuprun.Run(ctx, thief, backuprun.Backup{Carry: lie})
	if err != nil {
		t.Fatal(err)
	}
	shop, archive, third := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	defer third.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{fake.ID()}})
	runCopy(t, archive, third, carry.Selection{})
	repacked := clienttest.ReadNamed(t, archive, clienttest.CarryNamed(t, archive, catalog.Latest, snapshot.Compacted, ""))
	defer repacked.Close()
	if _, err := shop.Registry.RevokeDevice(ctx, m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("the original is not reported: %v", got)
	}
	for name, to := range map[string]*vault.Session{"archive": archive, "third": third} {
		for _, want := range [][3]int{{1, 0, 0}, {0, 1, 0}} {
			if got := runCopy(t, shop, to, carry.Selection{Refs: []string{genuine}}); got != want {
				t.Errorf("named, to %s: %v, want %v", name, got, want)
			}
		}
	}
	proved := clienttest.ReadNamed(t, archive, catalog.Latest)
	defer proved.Close()
	err = carry.NewVerifier(archive, nil, map[ident.CID]bool{}).Verify(ctx, proved.Snapshot, repacked.Snapshot)
	if !errors.Is(err, carry.ErrIncomplete) {
		t.Errorf("the false copy replaces the true one: %v", err)
	}
}

func TestFalseCopyCountsNeitherDeletedNorRewritten(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m, archivist := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {}), clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Full})
	genuine, thief := till.Backup(dir).ID(), till.ReadyToCarry()
	defer thief.Close()
	fake := clienttest.CarryNamed(t, thief, genuine, snapshot.Compacted, "orders")
	shop, archive, third := m.ReadyToCarry(), archivist.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	defer third.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{fake}})
	runCopy(t, archive, third, carry.Selection{})
	clienttest.CarryNamed(t, third, catalog.Latest, snapshot.Rewritten, "secret")
	archivist.Forget(archive, archivist.Owner(), catalog.Latest)
	archive.Replica.SyncReleases(t.Context())
	if _, err := shop.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	if got := runCopy(t, shop, archive, carry.Selection{}); got != [3]int{0, 0, 1} {
		t.Errorf("deleted: %v", got)
	}
	if got := runCopy(t, shop, third, carry.Selection{Refs: []string{genuine}}); got != [3]int{0, 0, 1} {
		t.Errorf("rewritten: %v", got)
	}
}

func TestTagOfACopyLeavesAnotherDevicesVersionAlone(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m, archivist := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {}), clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	genuine, thief := m.Backup(dir).ID(), m.Joined("till", devices.NewDevice{Rights: ledger.Full}).ReadyToCarry()
	defer thief.Close()
	fake := clienttest.CarryNamed(t, thief, genuine, snapshot.Rewritten, "orders")
	second := archivist.Joined("second", devices.NewDevice{Rights: ledger.Full})
	shop, archive := m.ReadyToCarry(), archivist.ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	runCopy(t, shop, archive, carry.Selection{Refs: []string{genuine, fake}})
	copies, err := archive.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil || len(copies) != 2 {
		t.Fatal(len(copies), err)
	}
	other := second.ReadyToCarry()
	defer other.Close()
	for _, made := range copies {
		clienttest.CarryNamed(t, other, made.ID(), snapshot.Compacted, "")
	}
	plan, err := backuprun.PlanTags(catalog.InOrder(copies)[1:], catalog.TagEdit{Add: []string{"false"}})
	if err == nil {
		_, err = backuprun.Retag(ctx, other, plan, "")
	}
	all, unlisted := other.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil || len(all) != 4 {
		t.Fatal(len(all), err, unlisted)
	}
	for _, snap := range all {
		if int64(len(snap.Info.Tags)) != snap.Rewrites() {
			t.Errorf("%s, rewritten %d times, has tags %q", snap.Info.Carried.Why, snap.Rewrites(), snap.Info.Tags)
		}
	}
}
