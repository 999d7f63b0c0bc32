//go:build slow

package restic_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/carry/restic"
	"holdfast/vault/clienttest"
	"holdfast/vault/vaulttest"
)

func TestResticSnapshotFromTheFutureIsImportedOnlyByName(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir(), t.Context()
	vaulttest.Unpack(t, "testdata/repository.tar.zst", dir)
	repo, err := restic.Open(ctx, filepath.Join(dir, "v2"), "", func() (string, error) { return "secret", nil })
	if err != nil {
		t.Fatal(err)
	}
	defer repo.Close()
	all, err := repo.Snapshots(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		snapshot int
		ahead    time.Duration
		named    bool
		want     restic.State
		err      error
	}{
		{2, 2 * time.Hour, false, restic.Imported, nil},
		{3, 48 * time.Hour, false, restic.Failed, restic.ErrFuture},
		{3, 48 * time.Hour, true, restic.Imported, nil},
		{3, 48 * time.Hour, false, restic.Present, nil},
	} {
		s, run := all[c.snapshot], restic.Import{From: repo, To: m.ReadyToCarry(), Named: c.named}
		s.Time = run.To.Replica.Options.Now().Add(c.ahead)
		var got restic.Outcome
		err := run.Run(ctx, []restic.Snapshot{s}, func(o restic.Outcome) { got = o })
		run.To.Close()
		if err != nil || got.State != c.want || !errors.Is(got.Snapshot.Err, c.err) {
			t.Errorf("%+v: got %s (%v), %v", c, got.State, got.Snapshot.Err, err)
		}
	}
}
