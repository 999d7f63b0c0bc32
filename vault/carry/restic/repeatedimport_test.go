//go:build slow

package restic_test

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/carry/restic"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/vaulttest"
)

func TestRepeatedImportLooksForItsData(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	vaulttest.Unpack(t, "testdata/repository.tar.zst", dir)
	repo, err := restic.Open(ctx, filepath.Join(dir, "v2"), "", func() (string, error) { return "secret", nil })
	if err != nil {
		t.Fatal(err)
	}
	defer repo.Close()
	one, err := repo.Snapshots(ctx, "010064a9")
	if err != nil {
		t.Fatal(err)
	}
	m := clienttest.CreateVault(t, n)
	expect := func(state restic.State, thin bool) {
		t.Helper()
		run := restic.Import{From: repo, To: m.ReadyToCarry()}
		defer run.To.Close()
		var got restic.Outcome
		if err := run.Run(ctx, one, func(o restic.Outcome) { got = o }); err != nil || got.State != state || got.Thin != thin {
			t.Fatalf("%s, thin %v: %v", got.State, got.Thin, err)
		}
	}
	expect(restic.Imported, false)
	clienttest.RemoveShards(t, n, []string{"node-1", "node-2"})
	expect(restic.Present, true)
	clienttest.RemoveShards(t, n, []string{"node-3"})
	expect(restic.Imported, false)
	expect(restic.Present, false)

	all, err := repo.Snapshots(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for lose, want := range map[int]error{2: nil, 3: check.ErrLostMeanwhile} {
		run := restic.Import{From: repo, To: clienttest.CreateVault(t, n).ReadyToCarry()}
		err := run.Run(ctx, all[lose-2:2], func(o restic.Outcome) { // two snapshots, or one
			if o.Snapshot.ID == all[1].ID {
				clienttest.RemoveShards(t, n, n.Names()[:lose])
			}
		})
		run.To.Close()
		if !errors.Is(err, want) || err == nil && !run.Thin {
			t.Errorf("%d holders lost during the run: thin %v, %v", lose, run.Thin, err)
		}
	}
}
