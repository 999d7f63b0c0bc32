//go:build slow

package backuprun

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
)

// Law: a backup that sweeps the index makes the same tree, reads as many files and needs the same segments as one that looks
// up each chunk. That holds whichever files and exclusions change, and whatever is lost, released or missing from the index.
func TestSweepChangesNoSnapshot(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	l, dir := newLaneBed(t), t.TempDir()
	released := map[ident.CID]bool{}
	var before seal.ChunkID
	var reused int
	for night := range 30 {
		l.changeFiles(t, r, dir)
		l.lookUps = 0
		want, wantRead := l.archive(t, dir, before)
		wantNeeded := l.stored.needed()
		l.lookUps = math.MaxInt64
		got, read := l.archive(t, dir, before)
		if l.folder(t, got, dir) != l.folder(t, want, dir) || read != wantRead || !maps.Equal(l.stored.needed(), wantNeeded) {
			t.Fatalf("night %d: %d files read and %d segments needed, not %d and %d; or the tree differs",
				night, read, len(l.stored.needed()), wantRead, len(wantNeeded))
		}
		for segment := range wantNeeded {
			if released[segment] {
				t.Fatalf("night %d builds on a released segment", night)
			}
		}
		before, reused = got, reused+len(wantNeeded)
		l.enter(t, fmt.Sprint(night), func(seal.ChunkID) bool { return r.IntN(10) == 0 })
		switch harmed := segmentOf(fmt.Sprint(r.IntN(night+1)), seal.KindData); r.IntN(4) {
		case 0:
			delete(l.stored.ids, harmed)
		case 1:
			released[harmed] = true
			l.index().SetReleased(maps.Clone(released))
		}
	}
	if reused == 0 {
		t.Error("no backup has built on an earlier one")
	}
}

// changeFiles writes some small files, and excludes another folder.
func (l *laneBed) changeFiles(t *testing.T, r *rand.Rand, dir string) {
	t.Helper()
	for range r.IntN(12) {
		name := filepath.Join(dir, fmt.Sprint("d", r.IntN(4)), fmt.Sprint(r.IntN(15)))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte{byte(r.IntN(256)), byte(r.IntN(256))}, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if l.exclude, err = snapshot.NewMatcher([]string{fmt.Sprint("d", r.IntN(8))}, nil); err != nil {
		t.Fatal(err)
	}
}
