package restorer

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestOutdatedNeedsProofOfDeletion(t *testing.T) {
	m := snapshottest.NewMemStore()
	file := func(name string) snapshot.Node { return m.PutFile(t, name, []byte("x")) }
	dir := func(name string, in ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Tree: m.PutTree(t, in...)}
	}
	list := func(p string) [][]byte { return [][]byte{[]byte(p)} }
	then := m.PutTree(t, dir("s", dir("a", file("db"), file("wal")), dir("b", file("x")), dir("m", file("x")), file("z")))
	now := m.PutTree(t, dir("s", dir("a", file("db")), file("b"), file("c"), dir("m"), dir("z")))
	bare := m.PutTree(t, dir("s", dir("a", file("NOT_MOUNTED"), snapshot.Node{Name: []byte("db"), Type: snapshot.File}, dir("logs"))))
	for name, c := range map[string]struct {
		change func(older, newer *snapshot.Snapshot)
		want   string
	}{
		"same paths":  {func(_, _ *snapshot.Snapshot) {}, "/s/a/wal /s/b /s/m/x /s/z"},
		"newer part":  {func(_, n *snapshot.Snapshot) { n.Paths = list("/s/a") }, "/s/a/wal"},
		"older part":  {func(o, _ *snapshot.Snapshot) { o.Paths = list("/s/a") }, "/s/a/wal"},
		"unmounted":   {func(o, _ *snapshot.Snapshot) { o.Paths = list("/s/m") }, ""},
		"placeholder": {func(o, n *snapshot.Snapshot) { o.Paths, n.Root = list("/s/a"), bare }, ""},
		"skeleton":    {func(_, n *snapshot.Snapshot) { n.Root = bare }, ""},
		"disk away":   {func(o, _ *snapshot.Snapshot) { o.Omitted = &snapshot.Omitted{Mounts: list("/s/m")} }, "/s/a/wal /s/b /s/z"},
		"mount gone":  {func(o, _ *snapshot.Snapshot) { o.Omitted = &snapshot.Omitted{Mounts: list("/s/b")} }, "/s/a/wal /s/m/x /s/z"},
		"disk there":  {func(o, _ *snapshot.Snapshot) { o.Omitted = &snapshot.Omitted{Mounts: list("/s/a")} }, "/s/a/wal /s/b /s/m/x /s/z"},
		"named":       {func(o, _ *snapshot.Snapshot) { o.Paths = append(o.Paths, []byte("/s/b")) }, "/s/a/wal /s/m/x /s/z"},
		"excluded": {func(_, n *snapshot.Snapshot) {
			n.Omitted = &snapshot.Omitted{Exclude: list("wal"), Paths: list("/s/m")}
		}, "/s/b /s/z"},
		"unread": {func(_, n *snapshot.Snapshot) {
			n.Unread = []snapshot.Unread{{Path: []byte("/s/a")}, {Path: []byte("/s/z")}}
		}, "/s/b /s/m/x"},
		"many unread": {func(_, n *snapshot.Snapshot) { n.Stats.Unread = 1 }, ""},
		"no record":   {func(_, n *snapshot.Snapshot) { n.Omitted = nil }, ""},
		"list":        {func(_, n *snapshot.Snapshot) { n.Within = true }, ""},
		"lost":        {func(_, n *snapshot.Snapshot) { n.Root = seal.ChunkID{1} }, ""},
	} {
		older, newer := snapshot.Snapshot{Root: then, Paths: list("/s")}, snapshot.Snapshot{Root: now, Paths: list("/s"), Omitted: &snapshot.Omitted{}}
		c.change(&older, &newer)
		out := Outdated{}
		away, err := out.Add(t.Context(), Opened{older, m.Source()}, Opened{newer, m.Source()}, newer.Relisted(older))
		if away != slices.Contains([]string{"unmounted", "placeholder", "skeleton", "disk away", "mount gone", "named", "lost"}, name) {
			t.Errorf("%s: away is %v", name, away)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(out)), " "); got != c.want || (err != nil) != (name == "lost") {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
