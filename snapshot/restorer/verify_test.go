package restorer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/snapshot/snapshottest"
)

// A file with the snapshot's size, time and data is another file if it has data in the holes, too.
func TestVerifyReadsHoles(t *testing.T) {
	const size = 3 << 20
	m := snapshottest.NewMemStore()
	image, blank := m.PutFile(t, "image", []byte("onetwo")), m.PutFile(t, "blank", nil)
	image.Extents, image.Size, blank.Size = []int64{5, 3, 2 << 20, 3}, size, size
	root := m.PutTree(t, blank, image)
	o := Options{Target: t.TempDir(), Verify: true, Check: Check, Overwrite: IfChanged}
	restore(t, m, root, "", o)
	for _, c := range []struct {
		name, text string
		at, kept   int64
	}{
		{"image", "x", 4, 1}, {"image", "x", 8, 1}, {"image", "x", 2<<20 - 1, 1}, {"image", "x", size - 1, 1},
		{"blank", "x", 1 << 20, 1}, {"image", strings.Repeat("\x00", 9000), 1 << 20, 2},
	} {
		path := filepath.Join(o.Target, c.name)
		want, err := os.ReadFile(path)
		must(t, err)
		must(t, writeAt(path, c.at, c.text))
		must(t, os.Chtimes(path, image.MTime.Time(), image.MTime.Time()))
		sum := restore(t, m, root, "", o)
		if got, err := os.ReadFile(path); err != nil || string(got) != string(want) || sum.Skipped != c.kept {
			t.Errorf("%s at %d: right content is %v, %d files kept, %v", c.name, c.at, string(got) == string(want), sum.Skipped, err)
		}
	}
}
