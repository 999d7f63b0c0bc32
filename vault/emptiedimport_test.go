//go:build slow

package vault_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
)

// The import has the layout of `restic backup db www`, and the last copy of db.
func TestImportKeepsWhatTheFirstBackupLacks(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m, dir, ctx := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir(), t.Context()
	db, www := filepath.Join(dir, "db"), filepath.Join(dir, "www")
	for _, folder := range []string{db, www} {
		must(os.Mkdir(folder, 0o700))
		clienttest.WriteRandom(t, filepath.Join(folder, "f"), 100)
	}
	whole := m.Backup(dir)
	s := m.ReadyToCarry()
	v := clienttest.ReadNamed(t, s, whole.ID())
	top, err := snapshot.Find(ctx, v, whole.Snapshot.Root, snapshot.PathIn(dir))
	must(err)
	k := backuprun.CarryOf(v, snapshot.Imported, snapshot.Copier{})
	k.Info.Paths, k.Info.Omitted = [][]byte{[]byte(db), []byte(www)}, nil
	k.Info.Carried = &snapshot.Carried{Why: snapshot.Imported, From: "1", Time: snapshot.Time{10}}
	k.Write = func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
		return snapshot.Copier{From: v, To: to, SameKeys: true}.Copy(ctx, top.Tree)
	}
	_, err = backuprun.Run(ctx, s, backuprun.Backup{Carry: k})
	must(err)
	v.Close()
	s.Close()

	must(os.Remove(filepath.Join(db, "f")))
	if got := m.Backup(db, www).Outcome(); got != backuprun.OutcomeEmptied {
		t.Errorf("the first backup is %s", got)
	}
	s = m.Synced()
	defer s.Close()
	c, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
	must(err)
	if len(c.Leave) > 0 {
		t.Errorf("%d snapshots would be deleted", len(c.Leave))
	}
	for _, g := range c.Groups {
		oldest := g.Decisions[len(g.Decisions)-1].Content
		if at := snapshot.PathIn(db); !oldest.Has(at+"/f") || oldest.Has(at+"/absent") {
			t.Errorf("the policy misreads the files of %q", g.Paths)
		}
	}
}
