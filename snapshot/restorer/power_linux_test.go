package restorer

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/snapshot/snapshottest"
)

// FUSE does not pass on the flush of a whole file system. A file that had its name, size and time without its data
// would pass for restored in the next run.
func TestPowerCutLeavesNoHalfFileOnFUSE(t *testing.T) {
	disk, m := powercut.New(t), snapshottest.NewMemStore()
	content := map[string]string{"long": strings.Repeat("data", 500), "short": "one line"}
	root := m.PutTree(t, m.PutFile(t, "long", []byte(content["long"])), m.PutFile(t, "short", []byte(content["short"])))
	restore(t, m, root, "", Options{Target: disk.Dir, Sync: true, Workers: 1})
	named := 0
	disk.EachCut(t, func(cut powercut.Cut) {
		image := disk.Image(t, cut)
		for name, want := range content {
			got, err := os.ReadFile(filepath.Join(image, name))
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			named++
			if err != nil || string(got) != want {
				t.Errorf("%v: %s has %d of its %d bytes: %v", cut, name, len(got), len(want), err)
			}
		}
	}, powercut.Names, powercut.Newest)
	if named == 0 {
		t.Error("no cut has left a file")
	}
}
