package restorer

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// What a backup has left out for looking like a pattern is not deleted by a restore. What an earlier
// release has left out is not deleted for looking like a pattern that takes back.
func TestDeleteSparesWhatWasExcludedAsShown(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	names := []string{snapshottest.Decomposed, "Tax [2025].pdf"}
	for _, name := range append(names, "kept") {
		snapshottest.PutFile(t, filepath.Join(dir, name), "x")
	}
	a := archiver.Archiver{Sink: m, Options: archiver.Options{Exclude: snapshottest.Matcher(t, snapshottest.Composed, "Tax [2025].pdf")}}
	root, stats, _, err := a.Paths(t.Context(), []string{dir})
	if err != nil || stats.Files != 1 {
		t.Fatal(stats, err)
	}
	snapshottest.PutFile(t, filepath.Join(dir, "extra"), "x")
	for _, record := range []*snapshot.Omitted{a.Omitted(), {Exclude: [][]byte{[]byte("[MT]*"), []byte("!" + snapshottest.Composed), []byte("!Tax [2025].pdf")}}} {
		restore(t, m, root, snapshot.PathIn(dir), Options{Target: dir, Delete: true, Paths: []string{dir}, Omitted: record})
		for _, name := range append(names, "extra") {
			if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) == (name == "extra") {
				t.Errorf("%+q: %v", name, err)
			}
		}
	}
}
