package restorer

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// What is archived and restored is the same in everything that a tree holds.
func TestRoundTrip(t *testing.T) {
	effort.Slow(t)
	rng := snapshottest.NewRandom(t)
	for i := range 8 {
		dir := t.TempDir()
		src, dst := filepath.Join(dir, "src"), filepath.Join(dir, "dst")
		snapshottest.PutFile(t, filepath.Join(src, "first"), "first")
		snapshottest.RandomTree(t, rng, src, 120)
		m := snapshottest.NewMemStore()
		root, stats := archive(t, m, archiver.Options{Workers: 1 + i%4}, src)
		sum := restore(t, m, root, src, Options{Target: dst, Verify: i%2 == 0, Check: Check, Workers: 1 + i%5})
		sameTree(t, src, dst)
		if t.Failed() {
			t.Fatalf("run %d", i)
		}
		if got := sum.Files + sum.Others + sum.Skipped; got != stats.Files+stats.Others {
			t.Fatalf("%d files and others archived, %d restored: %+v", stats.Files+stats.Others, got, sum)
		}
	}
}
