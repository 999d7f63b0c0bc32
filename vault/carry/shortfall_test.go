//go:build slow

package carry_test

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
)

func TestRepeatedCopyLooksForItsData(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m, second := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	m.Backup(dir)
	from, to := m.ReadyToCarry(), second.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	expect := func(present, skipped int, thin bool) *carry.Copy {
		t.Helper()
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := plan.CheckPresent(ctx); err != nil || got != thin || plan.Present != present || len(plan.Skipped) != skipped {
			t.Fatalf("%d present, %d skipped, thin %v: %v", plan.Present, len(plan.Skipped), got, err)
		}
		return plan
	}
	if err := expect(0, 0, false).Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {}); err != nil {
		t.Fatal(err)
	}
	expect(1, 0, false)
	clienttest.RemoveShards(t, n, []string{"node-1", "node-2"})
	expect(1, 0, true)
	clienttest.RemoveShards(t, n, []string{"node-3"})
	expect(0, 1, true)

	for range 2 {
		if _, err := backuprun.Run(ctx, from, backuprun.Backup{Paths: []string{dir}}); err != nil {
			t.Fatal(err)
		}
	}
	copied := 0
	err := expect(0, 1, true).Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {
		if copied++; copied == 2 {
			clienttest.RemoveShards(t, n, n.Names()[:3])
		}
	})
	if !errors.Is(err, check.ErrLostMeanwhile) {
		t.Errorf("holders lost during the run: %v", err)
	}
}

func TestRewrittenCopyHidesNoLossOfTheWholeOne(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	far, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, from, to := m.Backup(dir), m.ReadyToCarry(), clienttest.CreateVault(t, far).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	skipped := func(refs ...string) int {
		t.Helper()
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{Refs: refs})
		if err != nil {
			t.Fatal(err)
		}
		_, err = plan.CheckPresent(ctx)
		if err := errors.Join(err, plan.Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {})); err != nil {
			t.Fatal(err)
		}
		return len(plan.Skipped)
	}
	skipped()
	clienttest.RemoveShards(t, far, far.Names()[:3])
	rewrite := clienttest.CarryNamed(t, from, first.ID(), snapshot.Rewritten, "orders")
	if rewritten, whole := skipped(rewrite), skipped(first.ID()); rewritten != 0 || whole != 1 {
		t.Errorf("reported as not copied: %d rewritten, %d whole", rewritten, whole)
	}
}
