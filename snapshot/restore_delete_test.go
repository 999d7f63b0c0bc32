package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// Delete removes what restored folders have and the snapshot has not, and nothing else: not
// above them, not what patterns leave out or the backup could not read, nothing behind links.
func TestRestoreDelete(t *testing.T) {
	m := newMemStore()
	root := shop(t, m)
	outside := t.TempDir()
	putFile(t, outside+"/victim", "victim")
	fill := func() string {
		target := t.TempDir()
		restore(t, m, root, "", RestoreOptions{Target: target})
		for _, name := range []string{"beside", "srv/beside", "srv/shop/extra", "srv/shop/web/extra", "srv/shop/old/a/b", "srv/shop/old/keep.log", "srv/shop/locked/x"} {
			putFile(t, filepath.Join(target, name), "x")
		}
		if err := errors.Join(os.Symlink(outside, target+"/srv/shop/out"), os.Symlink(outside, target+"/srv/shop/old/out")); err != nil {
			t.Fatal(err)
		}
		return target
	}
	here := RestoreOptions{Delete: true, Paths: []string{"/srv/shop"}, Unread: []string{"/srv/shop/locked"}, Exclude: matcher(t, "*.log")}
	only := here
	only.Include = matcher(t, "/srv/shop/web")
	but := here
	but.Include = matcher(t, "/srv/shop/web", "!index.*", "!extra")
	deep := here
	deep.Include = matcher(t, "*.html")
	unread := here
	unread.Unread = []string{"/srv/shop"}
	for name, c := range map[string]struct {
		o    RestoreOptions
		gone string
	}{
		"all":                {here, "srv/shop/extra srv/shop/old/a srv/shop/old/a/b srv/shop/old/out srv/shop/out srv/shop/web/extra"},
		"one folder":         {only, "srv/shop/web/extra"},
		"one without some":   {but, ""},
		"files in folders":   {deep, ""},
		"a folder not read":  {unread, "srv/shop/web/extra"},
		"without the switch": {RestoreOptions{}, ""},
	} {
		target := fill()
		before := listDir(t, target)
		for _, dry := range []bool{true, false} {
			var told []string
			o := c.o
			o.Target, o.DryRun, o.Progress = target, dry, func(e Event) {
				if e.Action == Deleted {
					told = append(told, e.Path[1:])
				}
			}
			sum := restore(t, m, root, "", o)
			slices.Sort(told)
			if got := strings.Join(told, " "); got != c.gone || sum.Deleted != int64(len(told)) {
				t.Errorf("%s, dry run %v: told of %q, not %q", name, dry, got, c.gone)
			}
			left := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return !dry && slices.Contains(told, name) })
			if now := listDir(t, target); !slices.Equal(now, left) {
				t.Errorf("%s, dry run %v: left are\n%q, not\n%q", name, dry, now, left)
			}
		}
		wantFile(t, outside+"/victim", "victim")
	}
}

// What was an empty folder in the backup, as where no disk was mounted, empties none here; nor
// does one that cannot be read now.
func TestRestoreDeleteByEmptySource(t *testing.T) {
	m := newMemStore()
	empty := m.tree(t)
	root := m.tree(t, Node{Name: []byte("srv"), Type: Dir, Mode: 0o755, Tree: empty})
	target := t.TempDir()
	putFile(t, target+"/srv/file", "x")
	for _, c := range []struct{ target, sub string }{{target, ""}, {target + "/srv", "/srv"}} {
		r := Restorer{Source: m.source(), Options: RestoreOptions{Target: c.target, Delete: true, Paths: []string{"/srv"}}}
		sum, err := r.Restore(t.Context(), root, c.sub)
		if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, ErrEmptySource) {
			t.Errorf("%q: %+v %v", c.sub, sum, err)
		}
	}
	wantFile(t, target+"/srv/file", "x")
	delete(m.trees, empty)
	r := Restorer{Source: m.source(), Options: RestoreOptions{Target: target, Delete: true}}
	if sum, err := r.Restore(t.Context(), root, ""); err != nil || sum.Failed != 1 {
		t.Errorf("%+v %v", sum, err)
	}
	wantFile(t, target+"/srv/file", "x")
}

// Files that were changed after the snapshot are counted, and left by IfNewer.
func TestRestoreNewer(t *testing.T) {
	m := newMemStore()
	at := func(n Node) Node { n.MTime = Time{1_600_000_000, 0}; return n }
	root := m.tree(t, at(m.file(t, "newer", []byte("snapshot"))), at(m.file(t, "older", []byte("snapshot"))), at(m.file(t, "same", []byte("snapshot"))))
	for o, want := range map[Overwrite]string{IfChanged: "snapshot", Always: "snapshot", IfNewer: "disk", Never: "disk"} {
		for _, dry := range []bool{true, false} {
			target := t.TempDir()
			putFile(t, target+"/newer", "disk")
			putFile(t, target+"/older", "disk")
			putFile(t, target+"/same", "snapshot")
			for name, sec := range map[string]int64{"newer": 1_600_000_001, "older": 1_500_000_000, "same": 1_600_000_000} {
				if err := os.Chtimes(filepath.Join(target, name), time.Time{}, time.Unix(sec, 0)); err != nil {
					t.Fatal(err)
				}
			}
			sum := restore(t, m, root, "", RestoreOptions{Target: target, Overwrite: o, DryRun: dry})
			if (sum.Newer == 1 && sum.NewerPath == "/newer") == (o == Never) {
				t.Errorf("%s, dry run %v: %+v", o, dry, sum)
			}
			if dry {
				wantFile(t, target+"/newer", "disk")
				continue
			}
			wantFile(t, target+"/newer", want)
			if o != Never {
				wantFile(t, target+"/older", "snapshot")
			}
		}
	}
}

// A folder that is restored into one above its own place, as if it were to appear there, deletes
// nothing beside that.
func TestRestoreDeleteAround(t *testing.T) {
	m := newMemStore()
	home := t.TempDir()
	putFile(t, home+"/anna/new", "x")
	putFile(t, home+"/bert/letter", "letter")
	n := Node{Name: []byte("anna"), Type: Dir, Mode: 0o755, Tree: m.tree(t, m.file(t, "letter", []byte("x")))}
	for _, e := range slices.Backward(split(PathIn(home))) {
		n = Node{Name: []byte(e), Type: Dir, Mode: 0o755, Tree: m.tree(t, n)}
	}
	root, sub := m.tree(t, n), PathIn(home)+"/anna"
	for _, dry := range []bool{true, false} {
		r := Restorer{Source: m.source(), Options: RestoreOptions{Target: home, Delete: true, DryRun: dry, Paths: []string{home + "/anna"}}}
		if sum, err := r.Restore(t.Context(), root, sub); !errors.Is(err, ErrDeleteAround) {
			t.Errorf("dry run %v: %+v %v", dry, sum, err)
		}
	}
	wantFile(t, home+"/bert/letter", "letter")
	if sum := restore(t, m, root, sub, RestoreOptions{Target: home + "/anna", Delete: true, Paths: []string{home + "/anna"}}); sum.Deleted != 1 {
		t.Errorf("in its place: %+v", sum)
	}
}

func TestDeleteSparesAReport(t *testing.T) {
	m := newMemStore()
	o := RestoreOptions{Target: t.TempDir(), Delete: true}
	report := filepath.Join(o.Target, "logs", ReportPrefix+"today")
	putFile(t, report, "report")
	putFile(t, filepath.Join(o.Target, "logs/old"), "old")
	if sum := restore(t, m, m.tree(t, m.file(t, "a", []byte("a"))), "", o); sum.Deleted != 1 {
		t.Errorf("%d deleted", sum.Deleted)
	}
	wantFile(t, report, "report")
}
