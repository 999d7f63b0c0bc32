package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// A second restore comes to a large file just before the first gives it its name, and does not finish it.
func TestSecondRestoreLeavesAFinishedPart(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "image", []byte("data"))
	n.Mode, n.Extents, n.Size = 0o644, []int64{0, 4}, partSize
	root := m.PutTree(t, n)
	o := Options{Target: t.TempDir(), Check: Check}
	target, err := filesys.OpenFolder(o.Target)
	must(t, err)
	defer target.Release()
	first := newRestoring(m.Source(), o)
	defer first.releaseDisks()
	must(t, first.begin(target, nil, &snapshot.Node{Type: snapshot.Dir}))
	j, temp := &restoreJob{dir: first.top, node: n, spot: spot{name: "image"}}, first.tempName()
	must(t, first.writeFile(t.Context(), j, &temp, new([]byte)))

	m.FailChunk = func(seal.ChunkID) error { return errors.New("out of reach") }
	second := Restorer{Source: m.Source(), Options: o}
	if sum, err := second.Restore(t.Context(), root, ""); err != nil || sum.Failed != 1 {
		t.Fatalf("%+v %v", sum, err)
	}

	must(t, first.rename(j, temp))
	if got, err := os.ReadFile(filepath.Join(o.Target, "image")); err != nil || len(got) != partSize || string(got[:4]) != "data" {
		t.Errorf("a file of %d bytes counts as restored: %v", len(got), err)
	}
}
