package snapshot_test

import (
	"errors"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestSpell(t *testing.T) {
	m := snapshottest.NewMemStore()
	dir := func(name string, nodes ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Tree: m.PutTree(t, nodes...)}
	}
	root := m.PutTree(t,
		dir("C", dir("Shop", dir("Cache"))),
		dir(snapshottest.Decomposed, dir("a\nb"), dir("caf\xe9")),
		dir("both", dir(snapshottest.Decomposed), dir(snapshottest.Composed), dir("x\xfe"), dir("x\xff")))
	unix, windows := snapshot.Snapshot{Root: root}, snapshot.Snapshot{Root: root, Paths: [][]byte{[]byte(`C:\Shop`)}}
	for _, c := range []struct {
		in          snapshot.Snapshot
		typed, want string
	}{
		{unix, "/" + snapshottest.Composed + `/a\nb`, "/" + snapshottest.Decomposed + "/a\nb"},
		{unix, "/" + snapshottest.Composed + "/caf\uFFFD", "/" + snapshottest.Decomposed + "/caf\xe9"},
		{unix, "/" + snapshottest.Composed + "/absent/x", "/" + snapshottest.Decomposed + "/absent/x"},
		{unix, "/both/" + snapshottest.Composed, "/both/" + snapshottest.Composed},
		{unix, "/both/" + snapshottest.Decomposed, "/both/" + snapshottest.Decomposed},
		{unix, `/both/x\xff`, "/both/x\xff"},
		{unix, "/c/shop", "/c/shop"},
		{windows, `/c/shop\CACHE`, "/C/Shop/Cache"},
		{windows, "/", "/"},
	} {
		if got, err := c.in.Spell(t.Context(), m.Source(), c.typed); got != c.want || err != nil {
			t.Errorf("%+q: %+q, %v", c.typed, got, err)
		}
	}
	if _, err := unix.Spell(t.Context(), m.Source(), "/both/x\uFFFD"); !errors.Is(err, snapshot.ErrSpelling) {
		t.Errorf("one of two look-alikes was taken: %v", err)
	}
}
