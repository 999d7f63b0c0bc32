//go:build slow

package restic_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/carry/restic"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/vaulttest"
)

func TestImportCountsOnNoneThatIsToBeDeleted(t *testing.T) {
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
	to, whole, cleaned := m.ReadyToCarry(), all[3], all[3]
	defer to.Close()
	cleaned.ID, cleaned.Tree, cleaned.Original = restic.ID{1}, all[2].Tree, whole.ID.String()
	expect := func(s restic.Snapshot, named bool, want restic.State) string {
		t.Helper()
		var got restic.Outcome
		run := restic.Import{From: repo, To: to, Named: named}
		must(run.Run(ctx, []restic.Snapshot{s}, func(o restic.Outcome) { got = o }))
		if got.State != want {
			t.Fatalf("%s, want %s", got.State, want)
		}
		return got.ID
	}
	request := func(id string) {
		snap, err := to.Catalog.Resolve(ctx, id, catalog.Filter{})
		must(err)
		_, err = to.Requests.Request(ctx, []catalog.Snapshot{snap}, "", m.Owner())
		must(err)
	}
	request(expect(whole, false, restic.Imported))
	expect(cleaned, false, restic.Imported)
	again := expect(whole, false, restic.Imported)
	rewritten := clienttest.CarryNamed(t, to, again, snapshot.Rewritten, "secret")
	request(again)
	expect(whole, false, restic.Present)
	request(rewritten)
	expect(whole, false, restic.Failed)
	expect(whole, true, restic.Imported)
	expect(whole, false, restic.Present)
}
