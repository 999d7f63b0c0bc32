package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/seal"
)

// A second restore comes to a large file just before the first gives it its name, and does not finish it.
func TestSecondRestoreLeavesAFinishedPart(t *testing.T) {
	m := newMemStore()
	n := m.file(t, "image", []byte("data"))
	n.Mode, n.Extents, n.Size = 0o644, []int64{0, 4}, partSize
	root := m.tree(t, n)
	o := RestoreOptions{Target: t.TempDir(), Check: testCheck}
	target, err := openFolder(o.Target)
	must(t, err)
	defer target.release()
	first := newRestoring(m.source(), o)
	defer first.releaseDisks()
	must(t, first.begin(target, nil, &Node{Type: Dir}))
	j, temp := &restoreJob{dir: first.top, node: n, spot: spot{name: "image"}}, first.tempName()
	must(t, first.writeFile(t.Context(), j, &temp, new([]byte)))

	m.failChunk = func(seal.ChunkID) error { return errors.New("out of reach") }
	second := Restorer{Source: m.source(), Options: o}
	if sum, err := second.Restore(t.Context(), root, ""); err != nil || sum.Failed != 1 {
		t.Fatalf("%+v %v", sum, err)
	}

	must(t, first.rename(j, temp))
	if got, err := os.ReadFile(filepath.Join(o.Target, "image")); err != nil || len(got) != partSize || string(got[:4]) != "data" {
		t.Errorf("a file of %d bytes counts as restored: %v", len(got), err)
	}
}
