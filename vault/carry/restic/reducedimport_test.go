//go:build slow

package restic_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/snapshot/retention"
	"holdfast/vault/carry/restic"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/vaulttest"
)

func TestRepairedResticSnapshotDisplacesNoIntactImport(t *testing.T) {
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
	vaulttest.Unpack(t, "testdata/repository.tar.zst", dir)
	repo, err := restic.Open(ctx, filepath.Join(dir, "v2"), "", func() (string, error) { return "secret", nil })
	must(err)
	defer repo.Close()
	all, err := repo.Snapshots(ctx)
	must(err)
	m, intact, shorter := clienttest.CreateVault(t, n), all[3], all[2].Tree // one file lacks its last line
	intact.Time = intact.Time.Add(1)
	expect := func(id byte, tree restic.ID, original string, named bool, want restic.State) {
		t.Helper()
		s, run := intact, restic.Import{From: repo, To: m.ReadyToCarry(), Named: named}
		defer run.To.Close()
		s.ID, s.Tree, s.Original = restic.ID{id}, tree, original
		var got restic.State
		must(run.Run(ctx, []restic.Snapshot{s}, func(o restic.Outcome) { got = o.State }))
		if got != want {
			t.Errorf("version %d is %s, want %s", id, got, want)
		}
	}
	first := restic.ID{1}.String()
	expect(1, intact.Tree, "", false, restic.Imported)
	expect(2, shorter, first, false, restic.Present)
	expect(3, shorter, "a version in between", false, restic.Present)
	expect(4, intact.Tree, first, false, restic.Imported) // retagged
	expect(5, shorter, first, true, restic.Imported)

	s := m.Synced()
	c, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
	s.Close()
	if err != nil || len(c.Leave) > 0 {
		t.Errorf("%d versions would be deleted: %v", len(c.Leave), err)
	}
	clienttest.RemoveShards(t, n, n.Names()[:3])
	expect(6, shorter, first, false, restic.Imported)
}
