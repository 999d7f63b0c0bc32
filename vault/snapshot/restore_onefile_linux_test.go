package snapshot

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"holdfast/internal/system/filetarget"
)

func TestOneFileReplacesATargetThatIsAFile(t *testing.T) {
	m := newMemStore()
	folder := func(name string, nodes ...Node) Node {
		return Node{Name: []byte(name), Type: Dir, Mode: 0o755, Tree: m.tree(t, nodes...)}
	}
	note := m.file(t, "note", []byte("stored"))
	root, alone := m.tree(t, folder("a", note), folder("b", note)), m.tree(t, folder("a", note))
	for name, c := range map[string]struct {
		isAlone bool
		path    string
		o       RestoreOptions
		want    string
		err     error
	}{
		"by its path":         {path: "/a/note", want: "stored"},
		"with Delete":         {path: "/a/note", o: RestoreOptions{Delete: true}, want: "stored"},
		"by a pattern":        {o: RestoreOptions{Include: matcher(t, "note"), Exclude: matcher(t, "/b")}, want: "stored"},
		"the only source":     {isAlone: true, o: RestoreOptions{Paths: []string{"/a/note"}}, want: "stored"},
		"never":               {path: "/a/note", o: RestoreOptions{Overwrite: Never}, want: "mine"},
		"if newer":            {path: "/a/note", o: RestoreOptions{Overwrite: IfNewer}, want: "mine"},
		"a dry run":           {path: "/a/note", o: RestoreOptions{DryRun: true}, want: "mine"},
		"no match":            {o: RestoreOptions{Include: matcher(t, "other")}, want: "mine"},
		"two matches":         {o: RestoreOptions{Include: matcher(t, "note")}, want: "mine", err: filetarget.ErrNotOneFile},
		"a folder with one":   {path: "/a", want: "mine", err: filetarget.ErrNotOneFile},
		"a source with one":   {isAlone: true, o: RestoreOptions{Paths: []string{"/a"}}, want: "mine", err: filetarget.ErrNotOneFile},
		"not named by a user": {path: "/a/note", o: RestoreOptions{NoLink: true}, want: "mine", err: filetarget.ErrNotFolder},
	} {
		for _, target := range []string{"/copy", "/link"} {
			dir, from := t.TempDir(), root
			if c.isAlone {
				from = alone
			}
			putFile(t, dir+"/copy", "mine")
			putFile(t, dir+"/note", "beside")
			must(t, os.Symlink("copy", dir+"/link"))
			c.o.Target = dir + target
			if _, err := (&Restorer{Source: m.source(), Options: c.o}).Restore(t.Context(), from, c.path); !errors.Is(err, c.err) {
				t.Errorf("%s: %v", name, err)
			}
			got, err := os.ReadFile(dir + "/copy")
			if names := listDir(t, dir); string(got) != c.want || len(names) != 3 {
				t.Errorf("%s, to %s: the file has %q, and the folder %q: %v", name, target, got, names, err)
			}
			wantFile(t, dir+"/note", "beside")
		}
	}
}

func TestTargetsThatCannotTakeAFile(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "note", []byte("stored")))
	putFile(t, dir+"/file", "mine")
	must(t, errors.Join(syscall.Mkfifo(dir+"/pipe", 0o600), os.Symlink("absent", dir+"/dangling")))
	for target, want := range map[string]error{
		"/file/": filetarget.ErrNotFolder, "/file/a/b": filetarget.ErrNotFolder, "/pipe": filetarget.ErrSpecial, "/dangling": filetarget.ErrDangling,
	} {
		r := Restorer{Source: m.source(), Options: RestoreOptions{Target: dir + target}}
		if _, err := r.Restore(t.Context(), root, "/note"); !errors.Is(err, want) {
			t.Errorf("%s: %v", target, err)
		}
	}
	wantFile(t, dir+"/file", "mine")
}

func TestNewTargetIsAFilesPathIfItHasItsNameOrExtension(t *testing.T) {
	m := newMemStore()
	folder := func(name string, files ...string) Node {
		var nodes []Node
		for _, file := range files {
			nodes = append(nodes, m.file(t, file, []byte("stored")))
		}
		return Node{Name: []byte(name), Type: Dir, Mode: 0o755, Tree: m.tree(t, nodes...)}
	}
	root := m.tree(t, folder("a", "note", "odd.", "x.csv", "y.csv"), folder("b.txt", "b.txt"))
	for _, c := range []struct {
		path, target, want string
		o                  RestoreOptions
	}{
		{path: "/a/x.csv", target: "x.csv", want: "x.csv"},
		{path: "/a/x.csv", target: "gone/old.csv", want: "gone/old.csv"},
		{path: "/a/note", target: "note", want: "note"},
		{path: "/a/note", target: "note", want: "note/note", o: RestoreOptions{NoLink: true}},
		{path: "/a/x.csv", target: "x.csv/", want: "x.csv/x.csv"},
		{path: "/a/x.csv", target: "x.csv/.", want: "x.csv/x.csv"},
		{path: "/a/x.csv", target: "x.old", want: "x.old/x.csv"},
		{path: "/a/note", target: "back", want: "back/note"},
		{path: "/a/odd.", target: "back.", want: "back./odd."},
		{path: "/b.txt", target: "b.txt", want: "b.txt/b.txt"},
		{target: "old.csv", want: "old.csv", o: RestoreOptions{Include: matcher(t, "x.*")}},
		{target: "note", want: "note", o: RestoreOptions{Include: matcher(t, "/a/no*")}},
		{target: "x.csv", want: "x.csv/a/x.csv", o: RestoreOptions{Include: matcher(t, "*.csv")}},
		{target: "x.old", want: "x.old/a/x.csv", o: RestoreOptions{Include: matcher(t, "x.csv")}},
		{target: "c.txt", want: "c.txt", o: RestoreOptions{Paths: []string{"/b.txt/b.txt"}, Exclude: matcher(t, "/a")}},
	} {
		dir := t.TempDir()
		c.o.Target, c.o.DryRun = dir+"/"+c.target, true
		restore(t, m, root, c.path, c.o)
		if names := listDir(t, dir); len(names) > 0 {
			t.Errorf("a dry run to %s has made %q", c.target, names)
		}
		c.o.DryRun = false
		for range 2 { // the same command continues
			restore(t, m, root, c.path, c.o)
			wantFile(t, dir+"/"+c.want, "stored")
		}
	}
}

func TestJournalOfADeletedDatabaseIsSetAside(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "till.db", []byte(databasePage("stored"))))
	putFile(t, dir+"/old.db-wal", walStart+"mine")
	restore(t, m, root, "/till.db", RestoreOptions{Target: dir + "/old.db"})
	if got := listDir(t, dir); !slices.Equal(got, []string{"old.db", "old.db-wal.before-restore"}) {
		t.Errorf("the folder has %q", got)
	}
}

func TestLinkReplacesALinkAndNotItsFile(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	putFile(t, dir+"/file", "mine")
	must(t, os.Symlink("file", dir+"/link"))
	root := m.tree(t, Node{Name: []byte("link"), Type: Symlink, Mode: 0o777, Target: []byte("other")})
	restore(t, m, root, "/link", RestoreOptions{Target: dir + "/link"})
	if to, err := os.Readlink(dir + "/link"); to != "other" {
		t.Errorf("the link leads to %q: %v", to, err)
	}
	wantFile(t, dir+"/file", "mine")
}

func TestJournalsFollowADatabaseToItsNewName(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "db", []byte(databasePage("stored"))), m.file(t, "db-wal", []byte(walStart+"stored")))
	putFile(t, dir+"/copy", databasePage("mine"))
	putFile(t, dir+"/copy-wal", walStart+"mine")
	restore(t, m, root, "", RestoreOptions{Target: dir + "/copy", Include: matcher(t, "db")})
	wantFile(t, dir+"/copy", databasePage("stored"))
	wantFile(t, dir+"/copy-wal", walStart+"stored")
	if got := listDir(t, dir); !slices.Equal(got, []string{"copy", "copy-wal", "copy-wal.before-restore"}) {
		t.Errorf("the folder has %q", got)
	}
}
