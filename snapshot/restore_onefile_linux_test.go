package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot/filetarget"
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
		"by its path":         {path: "/a/note", o: RestoreOptions{Overwrite: IfChanged}, want: "stored"},
		"by default":          {path: "/a/note", want: "mine"},
		"with Delete":         {path: "/a/note", o: RestoreOptions{Overwrite: IfChanged, Delete: true}, want: "stored"},
		"by a pattern":        {o: RestoreOptions{Include: matcher(t, "note"), Exclude: matcher(t, "/b")}, want: "mine", err: filetarget.ErrOtherName},
		"the only source":     {isAlone: true, o: RestoreOptions{Paths: []string{"/a/note"}}, want: "mine", err: filetarget.ErrOtherName},
		"never":               {path: "/a/note", o: RestoreOptions{Overwrite: Never}, want: "mine"},
		"if newer":            {path: "/a/note", o: RestoreOptions{Overwrite: IfNewer}, want: "mine"},
		"a dry run":           {path: "/a/note", o: RestoreOptions{DryRun: true}, want: "mine"},
		"no match":            {o: RestoreOptions{Include: matcher(t, "other")}, want: "mine"},
		"two matches":         {o: RestoreOptions{Include: matcher(t, "note")}, want: "mine", err: filetarget.ErrNotOneFile},
		"a folder with one":   {path: "/a", want: "mine", err: filetarget.ErrNotOneFile},
		"a source with one":   {isAlone: true, o: RestoreOptions{Paths: []string{"/a"}}, want: "mine", err: filetarget.ErrNotOneFile},
		"not named by a user": {path: "/a/note", o: RestoreOptions{NoLink: true}, want: "mine", err: filetarget.ErrNotFolder},
	} {
		dir, from := t.TempDir(), root
		if c.isAlone {
			from = alone
		}
		putFile(t, dir+"/copy", "mine")
		putFile(t, dir+"/note", "beside")
		c.o.Target = dir + "/copy"
		if _, err := (&Restorer{Source: m.source(), Options: c.o}).Restore(t.Context(), from, c.path); !errors.Is(err, c.err) {
			t.Errorf("%s: %v", name, err)
		}
		got, err := os.ReadFile(dir + "/copy")
		if names := listDir(t, dir); string(got) != c.want || len(names) != 2 {
			t.Errorf("%s: the file has %q, and the folder %q: %v", name, got, names, err)
		}
		wantFile(t, dir+"/note", "beside")
	}
}

// treeAt stores a node at an absolute path, below folders that are like the given one.
func (m *memStore) treeAt(t *testing.T, dir string, like, n Node) seal.ChunkID {
	for ; dir != "/"; dir = filepath.Dir(dir) {
		like.Name, like.Type, like.Tree = []byte(filepath.Base(dir)), Dir, m.tree(t, n)
		n = like
	}
	return m.tree(t, n)
}

func TestPickedFileReplacesOnlyItsNamesake(t *testing.T) {
	m := newMemStore()
	root := m.treeAt(t, "/a", Node{Mode: 0o755}, m.file(t, "x.csv", []byte("stored")))
	byPattern, onlySource := RestoreOptions{Include: matcher(t, "x.*")}, RestoreOptions{Paths: []string{"/a/x.csv"}}
	for _, c := range []struct {
		name string
		o    RestoreOptions
		want string
		err  error
	}{
		{"x.csv", byPattern, "stored", nil},
		{"y.csv", byPattern, "mine", filetarget.ErrOtherName},
		{"y.csv", onlySource, "stored", nil},
		{"y.txt", onlySource, "mine", filetarget.ErrOtherName},
	} {
		c.o.Target, c.o.Overwrite = filepath.Join(t.TempDir(), c.name), Always
		putFile(t, c.o.Target, "mine")
		if _, err := (&Restorer{Source: m.source(), Options: c.o}).Restore(t.Context(), root, ""); !errors.Is(err, c.err) {
			t.Errorf("%s: %v", c.name, err)
		}
		wantFile(t, c.o.Target, c.want)
	}
}

func TestPickedFileIsContinuedUnderAnotherName(t *testing.T) {
	m := newMemStore()
	root := m.treeAt(t, "/a", Node{Mode: 0o755}, m.file(t, "x.csv", []byte("stored")))
	o := RestoreOptions{Target: t.TempDir() + "/y.csv", Include: matcher(t, "x.csv"), Early: NewEarly()}
	restore(t, m, root, "", o.EarlyPass(matcher(t, "*.csv")))
	wantFile(t, o.Target, "stored")
	restore(t, m, root, "", o)

	o.Early = nil
	putFile(t, o.Target, "sto")
	must(t, os.Chtimes(o.Target, unfinished.Time(), unfinished.Time()))
	restore(t, m, root, "", o)
	wantFile(t, o.Target, "stored")
}

func TestAnotherNamesSizeAndTimeProveNothing(t *testing.T) {
	m := newMemStore()
	n := m.file(t, "note", []byte("stored"))
	n.MTime = Time{1_700_000_000, 0}
	root := m.tree(t, n)
	for _, c := range []struct {
		there, want string
		o           RestoreOptions
		written     int64
		kept        bool
	}{
		{there: "theirs", want: "stored", written: 1, o: RestoreOptions{Overwrite: IfChanged}},
		{there: "theirs", want: "stored", written: 1, o: RestoreOptions{Check: testCheck, Overwrite: IfChanged}},
		{there: "theirs", want: "theirs", written: 1, o: RestoreOptions{Check: testCheck, DryRun: true, Overwrite: IfChanged}},
		{there: "theirs", want: "theirs", kept: true, o: RestoreOptions{Check: testCheck, Overwrite: Never}},
		{there: "theirs", want: "theirs", kept: true, o: RestoreOptions{Check: testCheck, Overwrite: IfNewer}},
		{there: "stored", want: "stored", o: RestoreOptions{Check: testCheck, Overwrite: IfNewer}},
	} {
		kept := false
		c.o.Target, c.o.Progress = t.TempDir()+"/copy", func(e Event) { kept = kept || e.Kept }
		putFile(t, c.o.Target, c.there)
		must(t, os.Chtimes(c.o.Target, n.MTime.Time(), n.MTime.Time()))
		if sum := restore(t, m, root, "/note", c.o); sum.Files != c.written || kept != c.kept {
			t.Errorf("%v over %q: %d written, kept: %v", c.o.Overwrite, c.there, sum.Files, kept)
		}
		wantFile(t, c.o.Target, c.want)
	}
}

func TestOneFileNamesTheFileThatItReplaces(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "note", []byte("stored")))
	for target, want := range map[string]string{dir + "/copy": dir + "/copy", dir: dir + "/note"} {
		putFile(t, want, "mine")
		if sum := restore(t, m, root, "/note", RestoreOptions{Target: target}); sum.NewerPath != want {
			t.Errorf("%s is named, and %s was replaced", sum.NewerPath, want)
		}
	}
}

func TestLinkAtAFilesOwnPathIsNeverFollowed(t *testing.T) {
	for _, to := range []string{"note", ".", "absent"} {
		for _, isPicked := range []bool{false, true} {
			m, dir, outside := newMemStore(), t.TempDir(), t.TempDir()
			root := m.treeAt(t, dir, Node{Mode: 0o755}, m.file(t, "note", []byte("stored")))
			putFile(t, outside+"/note", "theirs")
			must(t, os.Symlink(filepath.Join(outside, to), dir+"/note"))
			path, o := dir+"/note", RestoreOptions{Target: dir + "/note"}
			if isPicked {
				path, o.Include = "", matcher(t, "note")
			}
			if _, err := (&Restorer{Source: m.source(), Options: o}).Restore(t.Context(), root, path); !errors.Is(err, filetarget.ErrLink) {
				t.Errorf("a link to %s: %v", to, err)
			}
			o.Overwrite = Always
			restore(t, m, root, path, o)
			wantFile(t, dir+"/note", "stored")
			wantFile(t, outside+"/note", "theirs")
			if names := listDir(t, outside); len(names) != 1 {
				t.Errorf("a link to %s has led to %q", to, names)
			}
		}
	}
}

func TestTargetsThatCannotTakeAFile(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "note", []byte("stored")))
	putFile(t, dir+"/file", "mine")
	must(t, errors.Join(syscall.Mkfifo(dir+"/pipe", 0o600), os.Symlink("absent", dir+"/dangling")))
	for target, want := range map[string]error{
		"/file/": filetarget.ErrNotFolder, "/file/a/b": filetarget.ErrNotFolder, "/pipe": filetarget.ErrSpecial,
		"/dangling": filetarget.ErrLink, "/dangling/": filetarget.ErrDangling,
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
		restore(t, m, root, c.path, c.o)
		_, err := (&Restorer{Source: m.source(), Options: c.o}).Restore(t.Context(), root, c.path)
		if isRenamedPick := c.path == "" && c.want == "old.csv"; isRenamedPick != (err != nil) {
			t.Errorf("a second run to %s: %v", c.target, err)
		}
		wantFile(t, dir+"/"+c.want, "stored")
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
	restore(t, m, root, "/link", RestoreOptions{Target: dir + "/link", Overwrite: IfChanged})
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
	restore(t, m, root, "/db", RestoreOptions{Target: dir + "/copy", Overwrite: IfChanged})
	wantFile(t, dir+"/copy", databasePage("stored"))
	wantFile(t, dir+"/copy-wal", walStart+"stored")
	if got := listDir(t, dir); !slices.Equal(got, []string{"copy", "copy-wal", "copy-wal.before-restore"}) {
		t.Errorf("the folder has %q", got)
	}
}

func TestPickedDatabaseBringsItsJournal(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "db", []byte(databasePage("stored"))), m.file(t, "db-wal", []byte(walStart+"stored")))
	putFile(t, dir+"/db", databasePage("mine"))
	restore(t, m, root, "", RestoreOptions{Target: dir + "/db", Include: matcher(t, "db"), Overwrite: IfChanged})
	wantFile(t, dir+"/db-wal", walStart+"stored")
}
