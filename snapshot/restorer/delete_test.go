package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
	"holdfast/snapshot/treepath"
)

// Delete removes what restored folders have and the snapshot has not, and nothing else: not
// above them, not what patterns leave out or the backup could not read, nothing behind links.
func TestRestoreDelete(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	outside := t.TempDir()
	snapshottest.PutFile(t, outside+"/victim", "victim")
	fill := func() string {
		target := t.TempDir()
		restore(t, m, root, "", Options{Target: target})
		for _, name := range []string{"beside", "srv/beside", "srv/shop/extra", "srv/shop/web/extra", "srv/shop/old/a/b", "srv/shop/old/keep.log", "srv/shop/locked/x"} {
			snapshottest.PutFile(t, filepath.Join(target, name), "x")
		}
		if err := errors.Join(os.Symlink(outside, target+"/srv/shop/out"), os.Symlink(outside, target+"/srv/shop/old/out")); err != nil {
			t.Fatal(err)
		}
		return target
	}
	here := Options{Delete: true, Paths: []string{"/srv/shop"}, Unread: []string{"/srv/shop/locked"}, Exclude: snapshottest.Matcher(t, "*.log")}
	only := here
	only.Include = snapshottest.Matcher(t, "/srv/shop/web")
	but := here
	but.Include = snapshottest.Matcher(t, "/srv/shop/web", "!index.*", "!extra")
	deep := here
	deep.Include = snapshottest.Matcher(t, "*.html")
	unread := here
	unread.Unread = []string{"/srv/shop"}
	for name, c := range map[string]struct {
		o    Options
		gone string
	}{
		"all":                {here, "srv/shop/extra srv/shop/old/a srv/shop/old/a/b srv/shop/old/out srv/shop/out srv/shop/web/extra"},
		"one folder":         {only, "srv/shop/web/extra"},
		"one without some":   {but, ""},
		"files in folders":   {deep, ""},
		"a folder not read":  {unread, "srv/shop/web/extra"},
		"without the switch": {Options{}, ""},
	} {
		target := fill()
		before := snapshottest.ListDir(t, target)
		for _, dry := range []bool{true, false} {
			var told []string
			o := c.o
			o.Target, o.DryRun, o.Progress = target, dry, func(e snapshot.Event) {
				if e.Action == snapshot.Deleted {
					told = append(told, e.Path[1:])
				}
			}
			sum := restore(t, m, root, "", o)
			slices.Sort(told)
			if got := strings.Join(told, " "); got != c.gone || sum.Deleted != int64(len(told)) {
				t.Errorf("%s, dry run %v: told of %q, not %q", name, dry, got, c.gone)
			}
			left := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return !dry && slices.Contains(told, name) })
			if now := snapshottest.ListDir(t, target); !slices.Equal(now, left) {
				t.Errorf("%s, dry run %v: left are\n%q, not\n%q", name, dry, now, left)
			}
		}
		snapshottest.WantFile(t, outside+"/victim", "victim")
	}
}

// What was an empty folder in the backup, as where no disk was mounted, empties none here; nor
// does one that cannot be read now.
func TestRestoreDeleteByEmptySource(t *testing.T) {
	m := snapshottest.NewMemStore()
	empty := m.PutTree(t)
	root := m.PutTree(t, snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: empty})
	target := t.TempDir()
	snapshottest.PutFile(t, target+"/srv/file", "x")
	for _, c := range []struct{ target, sub string }{{target, ""}, {target + "/srv", "/srv"}} {
		r := Restorer{Source: m.Source(), Options: Options{Target: c.target, Delete: true, Paths: []string{"/srv"}}}
		sum, err := r.Restore(t.Context(), root, c.sub)
		if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, snapshot.ErrEmptySource) {
			t.Errorf("%q: %+v %v", c.sub, sum, err)
		}
	}
	snapshottest.WantFile(t, target+"/srv/file", "x")
	delete(m.Trees, empty)
	r := Restorer{Source: m.Source(), Options: Options{Target: target, Delete: true}}
	if sum, err := r.Restore(t.Context(), root, ""); err != nil || sum.Failed != 1 {
		t.Errorf("%+v %v", sum, err)
	}
	snapshottest.WantFile(t, target+"/srv/file", "x")
}

// Files that were changed after the snapshot are counted, and left by IfNewer.
func TestRestoreNewer(t *testing.T) {
	m := snapshottest.NewMemStore()
	at := func(n snapshot.Node) snapshot.Node { n.MTime = snapshot.Time{1_600_000_000, 0}; return n }
	root := m.PutTree(t, at(m.PutFile(t, "newer", []byte("snapshot"))), at(m.PutFile(t, "older", []byte("snapshot"))), at(m.PutFile(t, "same", []byte("snapshot"))))
	for o, want := range map[Overwrite]string{IfChanged: "snapshot", Always: "snapshot", IfNewer: "disk", Never: "disk"} {
		for _, dry := range []bool{true, false} {
			target := t.TempDir()
			snapshottest.PutFile(t, target+"/newer", "disk")
			snapshottest.PutFile(t, target+"/older", "disk")
			snapshottest.PutFile(t, target+"/same", "snapshot")
			for name, sec := range map[string]int64{"newer": 1_600_000_001, "older": 1_500_000_000, "same": 1_600_000_000} {
				if err := os.Chtimes(filepath.Join(target, name), time.Time{}, time.Unix(sec, 0)); err != nil {
					t.Fatal(err)
				}
			}
			sum := restore(t, m, root, "", Options{Target: target, Overwrite: o, DryRun: dry})
			if (sum.Newer == 1 && sum.NewerPath == target+"/newer") == (o == Never) {
				t.Errorf("%s, dry run %v: %+v", o, dry, sum)
			}
			if dry {
				snapshottest.WantFile(t, target+"/newer", "disk")
				continue
			}
			snapshottest.WantFile(t, target+"/newer", want)
			if o != Never {
				snapshottest.WantFile(t, target+"/older", "snapshot")
			}
		}
	}
}

// A folder that is restored into one above its own place, as if it were to appear there, deletes
// nothing beside that.
func TestRestoreDeleteAround(t *testing.T) {
	m := snapshottest.NewMemStore()
	home := t.TempDir()
	snapshottest.PutFile(t, home+"/anna/new", "x")
	snapshottest.PutFile(t, home+"/bert/letter", "letter")
	n := snapshot.Node{Name: []byte("anna"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "letter", []byte("x")))}
	for _, e := range slices.Backward(treepath.Split(snapshot.PathIn(home))) {
		n = snapshot.Node{Name: []byte(e), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, n)}
	}
	root, sub := m.PutTree(t, n), snapshot.PathIn(home)+"/anna"
	for _, dry := range []bool{true, false} {
		r := Restorer{Source: m.Source(), Options: Options{Target: home, Delete: true, DryRun: dry, Paths: []string{home + "/anna"}}}
		if sum, err := r.Restore(t.Context(), root, sub); !errors.Is(err, snapshot.ErrDeleteAround) {
			t.Errorf("dry run %v: %+v %v", dry, sum, err)
		}
	}
	snapshottest.WantFile(t, home+"/bert/letter", "letter")
	if sum := restore(t, m, root, sub, Options{Target: home + "/anna", Delete: true, Paths: []string{home + "/anna"}}); sum.Deleted != 1 {
		t.Errorf("in its place: %+v", sum)
	}
}

func TestDeleteSparesAReport(t *testing.T) {
	m := snapshottest.NewMemStore()
	o := Options{Target: t.TempDir(), Delete: true}
	report := filepath.Join(o.Target, "logs", ReportPrefix+"today")
	snapshottest.PutFile(t, report, "report")
	snapshottest.PutFile(t, filepath.Join(o.Target, "logs/old"), "old")
	if sum := restore(t, m, m.PutTree(t, m.PutFile(t, "a", []byte("a"))), "", o); sum.Deleted != 1 {
		t.Errorf("%d deleted", sum.Deleted)
	}
	snapshottest.WantFile(t, report, "report")
}
