package snapshot

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"holdfast/seal"
)

func TestOutdatedNeedsProofOfDeletion(t *testing.T) {
	m := newMemStore()
	file := func(name string) Node { return m.file(t, name, []byte("x")) }
	dir := func(name string, in ...Node) Node { return Node{Name: []byte(name), Type: Dir, Tree: m.tree(t, in...)} }
	list := func(p string) [][]byte { return [][]byte{[]byte(p)} }
	then := m.tree(t, dir("s", dir("a", file("db"), file("wal")), dir("b", file("x")), dir("m", file("x")), file("z")))
	now := m.tree(t, dir("s", dir("a", file("db")), file("b"), file("c"), dir("m"), dir("z")))
	bare := m.tree(t, dir("s", dir("a", file("NOT_MOUNTED"), Node{Name: []byte("db"), Type: File}, dir("logs"))))
	for name, c := range map[string]struct {
		change func(older, newer *Snapshot)
		want   string
	}{
		"same paths":  {func(_, _ *Snapshot) {}, "/s/a/wal /s/b /s/m/x /s/z"},
		"newer part":  {func(_, n *Snapshot) { n.Paths = list("/s/a") }, "/s/a/wal"},
		"older part":  {func(o, _ *Snapshot) { o.Paths = list("/s/a") }, "/s/a/wal"},
		"unmounted":   {func(o, _ *Snapshot) { o.Paths = list("/s/m") }, ""},
		"placeholder": {func(o, n *Snapshot) { o.Paths, n.Root = list("/s/a"), bare }, ""},
		"skeleton":    {func(_, n *Snapshot) { n.Root = bare }, ""},
		"disk away":   {func(o, _ *Snapshot) { o.Omitted = &Omitted{Mounts: list("/s/m")} }, "/s/a/wal /s/b /s/z"},
		"mount gone":  {func(o, _ *Snapshot) { o.Omitted = &Omitted{Mounts: list("/s/b")} }, "/s/a/wal /s/m/x /s/z"},
		"disk there":  {func(o, _ *Snapshot) { o.Omitted = &Omitted{Mounts: list("/s/a")} }, "/s/a/wal /s/b /s/m/x /s/z"},
		"named":       {func(o, _ *Snapshot) { o.Paths = append(o.Paths, []byte("/s/b")) }, "/s/a/wal /s/m/x /s/z"},
		"excluded":    {func(_, n *Snapshot) { n.Omitted = &Omitted{Exclude: list("wal"), Paths: list("/s/m")} }, "/s/b /s/z"},
		"unread":      {func(_, n *Snapshot) { n.Unread = []Unread{{Path: []byte("/s/a")}, {Path: []byte("/s/z")}} }, "/s/b /s/m/x"},
		"many unread": {func(_, n *Snapshot) { n.Stats.Unread = 1 }, ""},
		"no record":   {func(_, n *Snapshot) { n.Omitted = nil }, ""},
		"list":        {func(_, n *Snapshot) { n.Within = true }, ""},
		"lost":        {func(_, n *Snapshot) { n.Root = seal.ChunkID{1} }, ""},
	} {
		older, newer := Snapshot{Root: then, Paths: list("/s")}, Snapshot{Root: now, Paths: list("/s"), Omitted: &Omitted{}}
		c.change(&older, &newer)
		out := Outdated{}
		away, err := out.Add(t.Context(), Opened{older, m.source()}, Opened{newer, m.source()}, newer.Relisted(older))
		if away != slices.Contains([]string{"unmounted", "placeholder", "skeleton", "disk away", "mount gone", "named", "lost"}, name) {
			t.Errorf("%s: away is %v", name, away)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(out)), " "); got != c.want || (err != nil) != (name == "lost") {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
