package restorer

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/snapshot/snapshottest"
)

func TestSetIsReplacedOrKeptAsAWhole(t *testing.T) {
	sets := map[string][]string{
		"PostgreSQL": {"PG_VERSION", "base/1/table", "global/pg_control", "pg_wal/01"},
		"git":        {"HEAD", "objects/ab/cd", "refs/heads/main", "logs/HEAD"},
	}
	for product, files := range sets {
		for _, sub := range []string{"", "db"} {
			t.Run(product+"/"+sub, func(t *testing.T) { testSet(t, files, sub) })
		}
	}
}

// testSet restores a folder that has the set in db, or db itself. Files are a marker, two that change, and one in a folder that goes.
func testSet(t *testing.T, files []string, sub string) {
	m, mirror := snapshottest.NewMemStore(), t.TempDir()
	w := &workedFolder{t: t, dir: t.TempDir(), date: time.Unix(1_600_000_000, 5)}
	for _, name := range files {
		path := filepath.Join(w.dir, "db", name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		w.write(path)
	}
	restoreNow := func(overwrite Overwrite) Summary {
		root, o := w.backUp(m, filepath.Join(mirror, sub))
		o.Overwrite = overwrite
		return restore(t, m, root, filepath.Join(w.dir, sub), o)
	}
	wantMirrored := func(sum Summary) {
		t.Helper()
		want, _ := fileStates(t, w.dir)
		if got, _ := fileStates(t, mirror); !maps.Equal(got, want) || sum.Kept+sum.Failed > 0 {
			t.Fatalf("the mirror has %v, want %v; %+v", got, want, sum)
		}
	}
	wantMirrored(restoreNow(IfOutdated))

	gone := filepath.Join(mirror, "db", filepath.Dir(files[3]))
	must(t, os.RemoveAll(gone))
	w.write(filepath.Join(w.dir, "db", files[1]))
	wantMirrored(restoreNow(IfOutdated))

	must(t, os.RemoveAll(gone))
	w.write(filepath.Join(w.dir, "db", files[1]))
	w.write(filepath.Join(mirror, "db", files[2]))
	before, _ := fileStates(t, mirror)
	names := snapshottest.ListDir(t, mirror)
	sum := restoreNow(IfOutdated)
	if after, _ := fileStates(t, mirror); !maps.Equal(after, before) || !slices.Equal(snapshottest.ListDir(t, mirror), names) {
		t.Fatalf("a kept set has changed from %v to %v", before, after)
	}
	if sum.Kept != 3 || sum.Failed > 0 {
		t.Fatalf("the outdated, the changed and the missing file must count as kept: %+v", sum)
	}
	wantMirrored(restoreNow(IfChanged))
}
