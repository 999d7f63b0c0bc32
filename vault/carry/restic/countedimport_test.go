//go:build slow

package restic_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/carry/restic"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/vaulttest"
)

func TestImportCountsOnlyWhatItCanVouchFor(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m, dir, ctx := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {}), t.TempDir(), t.Context()
	vaulttest.Unpack(t, "testdata/repository.tar.zst", dir)
	repo, err := restic.Open(ctx, filepath.Join(dir, "v2"), "", func() (string, error) { return "secret", nil })
	must(err)
	defer repo.Close()
	all, err := repo.Snapshots(ctx)
	must(err)
	desk, to := m.Joined("desk", devices.NewDevice{Rights: ledger.Full}).ReadyToCarry(), m.ReadyToCarry()
	defer desk.Close()
	defer to.Close()
	expect := func(what string, s restic.Snapshot, named bool, want restic.State) (id string) {
		t.Helper()
		_, err := to.Begin(ctx)
		must(err)
		var got restic.State
		run := restic.Import{From: repo, To: to, Named: named}
		must(run.Run(ctx, []restic.Snapshot{s}, func(o restic.Outcome) { got, id = o.State, o.ID }))
		if got != want {
			t.Fatalf("%s: %s, want %s", what, got, want)
		}
		return id
	}
	version := func(id byte, of restic.Snapshot, tree restic.ID) restic.Snapshot {
		of.ID, of.Tree, of.Original = restic.ID{id}, tree, of.ID.String()
		return of
	}

	id := expect("new", all[4], false, restic.Imported)
	expect("smaller, but with another file", version(1, all[4], all[0].Tree), false, restic.Imported)
	clienttest.CarryNamed(t, to, id, snapshot.Rewritten, "secret")
	expect("named beside a rewrite", all[4], true, restic.Present)
	m.RequestDeletion(to, id)
	expect("named and only rewritten", all[4], true, restic.Failed)
	expect("retagged after a rewrite", version(2, all[4], all[4].Tree), false, restic.Failed)

	run := restic.Import{From: repo, To: to}
	err = run.Run(ctx, all[1:2], func(o restic.Outcome) {
		_, err := desk.Begin(ctx)
		must(err)
		clienttest.CarryNamed(t, desk, o.ID, snapshot.Rewritten, "secret")
		m.RequestDeletion(desk, o.ID)
	})
	if !errors.Is(err, carry.ErrLeaving) {
		t.Errorf("a request during the run: %v", err)
	}
	expect("rewritten on another device", all[1], false, restic.Failed)

	id = expect("new", all[3], false, restic.Imported)
	clienttest.CarryNamed(t, to, id, snapshot.Copied, "")
	m.RequestDeletion(to, id)
	expect("only copied", all[3], false, restic.Imported)

	id = expect("new", all[2], false, restic.Imported)
	must(os.Truncate(filepath.Join(m.Home.VaultDir(to.Replica.Profile.Name), "signed"), 0))
	clienttest.CarryNamed(t, to, id, snapshot.Rewritten, "secret")
	expect("signed elsewhere, and rewritten here", all[2], true, restic.Imported)

	must(repo.CheckNoneAdded(all))
	if err := repo.CheckNoneAdded(all[1:]); !errors.Is(err, restic.ErrGrown) {
		t.Errorf("a snapshot that was added meanwhile: %v", err)
	}
}
