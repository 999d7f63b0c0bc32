package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/snapshottest"
)

func TestOneFileReplacesATargetThatIsAFile(t *testing.T) {
	m := snapshottest.NewMemStore()
	folder := func(name string, nodes ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, nodes...)}
	}
	note := m.PutFile(t, "note", []byte("stored"))
	root, alone := m.PutTree(t, folder("a", note), folder("b", note)), m.PutTree(t, folder("a", note))
	for name, c := range map[string]struct {
		isAlone bool
		path    string
		o       Options
		want    string
		err     error
	}{
		"by its path":         {path: "/a/note", o: Options{Overwrite: IfChanged}, want: "stored"},
		"by default":          {path: "/a/note", want: "mine"},
		"with Delete":         {path: "/a/note", o: Options{Overwrite: IfChanged, Delete: true}, want: "stored"},
		"by a pattern":        {o: Options{Include: snapshottest.Matcher(t, "note"), Exclude: snapshottest.Matcher(t, "/b")}, want: "mine", err: filetarget.ErrOtherName},
		"the only source":     {isAlone: true, o: Options{Paths: []string{"/a/note"}}, want: "mine", err: filetarget.ErrOtherName},
		"never":               {path: "/a/note", o: Options{Overwrite: Never}, want: "mine"},
		"if newer":            {path: "/a/note", o: Options{Overwrite: IfNewer}, want: "mine"},
		"a dry run":           {path: "/a/note", o: Options{DryRun: true}, want: "mine"},
		"no match":            {o: Options{Include: snapshottest.Matcher(t, "other")}, want: "mine"},
		"two matches":         {o: Options{Include: snapshottest.Matcher(t, "note")}, want: "mine", err: filetarget.ErrNotOneFile},
		"a folder with one":   {path: "/a", want: "mine", err: filetarget.ErrNotOneFile},
		"a source with one":   {isAlone: true, o: Options{Paths: []string{"/a"}}, want: "mine", err: filetarget.ErrNotOneFile},
		"not named by a user": {path: "/a/note", o: Options{NoLink: true}, want: "mine", err: filetarget.ErrNotFolder},
	} {
		dir, from := t.TempDir(), root
		if c.isAlone {
			from = alone
		}
		snapshottest.PutFile(t, dir+"/copy", "mine")
		snapshottest.PutFile(t, dir+"/note", "beside")
		c.o.Target = dir + "/copy"
		if _, err := (&Restorer{Source: m.Source(), Options: c.o}).Restore(t.Context(), from, c.path); !errors.Is(err, c.err) {
			t.Errorf("%s: %v", name, err)
		}
		got, err := os.ReadFile(dir + "/copy")
		if names := snapshottest.ListDir(t, dir); string(got) != c.want || len(names) != 2 {
			t.Errorf("%s: the file has %q, and the folder %q: %v", name, got, names, err)
		}
		snapshottest.WantFile(t, dir+"/note", "beside")
	}
}

func TestPickedFileReplacesOnlyItsNamesake(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.TreeAt(t, "/a", snapshot.Node{Mode: 0o755}, m.PutFile(t, "x.csv", []byte("stored")))
	byPattern, onlySource := Options{Include: snapshottest.Matcher(t, "x.*")}, Options{Paths: []string{"/a/x.csv"}}
	for _, c := range []struct {
		name string
		o    Options
		want string
		err  error
	}{
		{"x.csv", byPattern, "stored", nil},
		{"y.csv", byPattern, "mine", filetarget.ErrOtherName},
		{"y.csv", onlySource, "stored", nil},
		{"y.txt", onlySource, "mine", filetarget.ErrOtherName},
	} {
		c.o.Target, c.o.Overwrite = filepath.Join(t.TempDir(), c.name), Always
		snapshottest.PutFile(t, c.o.Target, "mine")
		if _, err := (&Restorer{Source: m.Source(), Options: c.o}).Restore(t.Context(), root, ""); !errors.Is(err, c.err) {
			t.Errorf("%s: %v", c.name, err)
		}
		snapshottest.WantFile(t, c.o.Target, c.want)
	}
}

func TestPickedFileIsContinuedUnderAnotherName(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.TreeAt(t, "/a", snapshot.Node{Mode: 0o755}, m.PutFile(t, "x.csv", []byte("stored")))
	o := Options{Target: t.TempDir() + "/y.csv", Include: snapshottest.Matcher(t, "x.csv"), Early: NewEarly()}
	restore(t, m, root, "", o.EarlyPass(snapshottest.Matcher(t, "*.csv")))
	snapshottest.WantFile(t, o.Target, "stored")
	restore(t, m, root, "", o)

	o.Early = nil
	snapshottest.PutFile(t, o.Target, "sto")
	must(t, os.Chtimes(o.Target, unfinished.Time(), unfinished.Time()))
	restore(t, m, root, "", o)
	snapshottest.WantFile(t, o.Target, "stored")
}

func TestAnotherNamesSizeAndTimeProveNothing(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "note", []byte("stored"))
	n.MTime = snapshot.Time{1_700_000_000, 0}
	root := m.PutTree(t, n)
	for _, c := range []struct {
		there, want string
		o           Options
		written     int64
		kept        bool
	}{
		{there: "theirs", want: "stored", written: 1, o: Options{Overwrite: IfChanged}},
		{there: "theirs", want: "stored", written: 1, o: Options{Check: Check, Overwrite: IfChanged}},
		{there: "theirs", want: "theirs", written: 1, o: Options{Check: Check, DryRun: true, Overwrite: IfChanged}},
		{there: "theirs", want: "theirs", kept: true, o: Options{Check: Check, Overwrite: Never}},
		{there: "theirs", want: "theirs", kept: true, o: Options{Check: Check, Overwrite: IfNewer}},
		{there: "stored", want: "stored", o: Options{Check: Check, Overwrite: IfNewer}},
	} {
		kept := false
		c.o.Target, c.o.Progress = t.TempDir()+"/copy", func(e snapshot.Event) { kept = kept || e.Kept }
		snapshottest.PutFile(t, c.o.Target, c.there)
		must(t, os.Chtimes(c.o.Target, n.MTime.Time(), n.MTime.Time()))
		if sum := restore(t, m, root, "/note", c.o); sum.Files != c.written || kept != c.kept {
			t.Errorf("%v over %q: %d written, kept: %v", c.o.Overwrite, c.there, sum.Files, kept)
		}
		snapshottest.WantFile(t, c.o.Target, c.want)
	}
}

func TestOneFileNamesTheFileThatItReplaces(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "note", []byte("stored")))
	for target, want := range map[string]string{dir + "/copy": dir + "/copy", dir: dir + "/note"} {
		snapshottest.PutFile(t, want, "mine")
		if sum := restore(t, m, root, "/note", Options{Target: target}); sum.NewerPath != want {
			t.Errorf("%s is named, and %s was replaced", sum.NewerPath, want)
		}
	}
}

func TestLinkAtAFilesOwnPathIsNeverFollowed(t *testing.T) {
	for _, to := range []string{"note", ".", "absent"} {
		for _, isPicked := range []bool{false, true} {
			m, dir, outside := snapshottest.NewMemStore(), t.TempDir(), t.TempDir()
			root := m.TreeAt(t, dir, snapshot.Node{Mode: 0o755}, m.PutFile(t, "note", []byte("stored")))
			snapshottest.PutFile(t, outside+"/note", "theirs")
			must(t, os.Symlink(filepath.Join(outside, to), dir+"/note"))
			path, o := dir+"/note", Options{Target: dir + "/note"}
			if isPicked {
				path, o.Include = "", snapshottest.Matcher(t, "note")
			}
			if _, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, path); !errors.Is(err, filetarget.ErrLink) {
				t.Errorf("a link to %s: %v", to, err)
			}
			o.Overwrite = Always
			restore(t, m, root, path, o)
			snapshottest.WantFile(t, dir+"/note", "stored")
			snapshottest.WantFile(t, outside+"/note", "theirs")
			if names := snapshottest.ListDir(t, outside); len(names) != 1 {
				t.Errorf("a link to %s has led to %q", to, names)
			}
		}
	}
}

func TestTargetsThatCannotTakeAFile(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "note", []byte("stored")))
	snapshottest.PutFile(t, dir+"/file", "mine")
	must(t, errors.Join(syscall.Mkfifo(dir+"/pipe", 0o600), os.Symlink("absent", dir+"/dangling")))
	for target, want := range map[string]error{
		"/file/": filetarget.ErrNotFolder, "/file/a/b": filetarget.ErrNotFolder, "/pipe": filetarget.ErrSpecial,
		"/dangling": filetarget.ErrLink, "/dangling/": filetarget.ErrDangling,
	} {
		r := Restorer{Source: m.Source(), Options: Options{Target: dir + target}}
		if _, err := r.Restore(t.Context(), root, "/note"); !errors.Is(err, want) {
			t.Errorf("%s: %v", target, err)
		}
	}
	snapshottest.WantFile(t, dir+"/file", "mine")
}

func TestNewTargetIsAFilesPathIfItHasItsNameOrExtension(t *testing.T) {
	m := snapshottest.NewMemStore()
	folder := func(name string, files ...string) snapshot.Node {
		var nodes []snapshot.Node
		for _, file := range files {
			nodes = append(nodes, m.PutFile(t, file, []byte("stored")))
		}
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, nodes...)}
	}
	root := m.PutTree(t, folder("a", "note", "odd.", "x.csv", "y.csv"), folder("b.txt", "b.txt"))
	for _, c := range []struct {
		path, target, want string
		o                  Options
	}{
		{path: "/a/x.csv", target: "x.csv", want: "x.csv"},
		{path: "/a/x.csv", target: "gone/old.csv", want: "gone/old.csv"},
		{path: "/a/note", target: "note", want: "note"},
		{path: "/a/note", target: "note", want: "note/note", o: Options{NoLink: true}},
		{path: "/a/x.csv", target: "x.csv/", want: "x.csv/x.csv"},
		{path: "/a/x.csv", target: "x.csv/.", want: "x.csv/x.csv"},
		{path: "/a/x.csv", target: "x.old", want: "x.old/x.csv"},
		{path: "/a/note", target: "back", want: "back/note"},
		{path: "/a/odd.", target: "back.", want: "back./odd."},
		{path: "/b.txt", target: "b.txt", want: "b.txt/b.txt"},
		{target: "old.csv", want: "old.csv", o: Options{Include: snapshottest.Matcher(t, "x.*")}},
		{target: "note", want: "note", o: Options{Include: snapshottest.Matcher(t, "/a/no*")}},
		{target: "x.csv", want: "x.csv/a/x.csv", o: Options{Include: snapshottest.Matcher(t, "*.csv")}},
		{target: "x.old", want: "x.old/a/x.csv", o: Options{Include: snapshottest.Matcher(t, "x.csv")}},
		{target: "c.txt", want: "c.txt", o: Options{Paths: []string{"/b.txt/b.txt"}, Exclude: snapshottest.Matcher(t, "/a")}},
	} {
		dir := t.TempDir()
		c.o.Target, c.o.DryRun = dir+"/"+c.target, true
		restore(t, m, root, c.path, c.o)
		if names := snapshottest.ListDir(t, dir); len(names) > 0 {
			t.Errorf("a dry run to %s has made %q", c.target, names)
		}
		c.o.DryRun = false
		restore(t, m, root, c.path, c.o)
		_, err := (&Restorer{Source: m.Source(), Options: c.o}).Restore(t.Context(), root, c.path)
		if isRenamedPick := c.path == "" && c.want == "old.csv"; isRenamedPick != (err != nil) {
			t.Errorf("a second run to %s: %v", c.target, err)
		}
		snapshottest.WantFile(t, dir+"/"+c.want, "stored")
	}
}

func TestJournalOfADeletedDatabaseIsSetAside(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "till.db", []byte(snapshottest.DatabasePage("stored"))))
	snapshottest.PutFile(t, dir+"/old.db-wal", snapshottest.WalStart+"mine")
	restore(t, m, root, "/till.db", Options{Target: dir + "/old.db"})
	if got := snapshottest.ListDir(t, dir); !slices.Equal(got, []string{"old.db", "old.db-wal.before-restore"}) {
		t.Errorf("the folder has %q", got)
	}
}

func TestLinkReplacesALinkAndNotItsFile(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	snapshottest.PutFile(t, dir+"/file", "mine")
	must(t, os.Symlink("file", dir+"/link"))
	root := m.PutTree(t, snapshot.Node{Name: []byte("link"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("other")})
	restore(t, m, root, "/link", Options{Target: dir + "/link", Overwrite: IfChanged})
	if to, err := os.Readlink(dir + "/link"); to != "other" {
		t.Errorf("the link leads to %q: %v", to, err)
	}
	snapshottest.WantFile(t, dir+"/file", "mine")
}

func TestJournalsFollowADatabaseToItsNewName(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "db", []byte(snapshottest.DatabasePage("stored"))), m.PutFile(t, "db-wal", []byte(snapshottest.WalStart+"stored")))
	snapshottest.PutFile(t, dir+"/copy", snapshottest.DatabasePage("mine"))
	snapshottest.PutFile(t, dir+"/copy-wal", snapshottest.WalStart+"mine")
	restore(t, m, root, "/db", Options{Target: dir + "/copy", Overwrite: IfChanged})
	snapshottest.WantFile(t, dir+"/copy", snapshottest.DatabasePage("stored"))
	snapshottest.WantFile(t, dir+"/copy-wal", snapshottest.WalStart+"stored")
	if got := snapshottest.ListDir(t, dir); !slices.Equal(got, []string{"copy", "copy-wal", "copy-wal.before-restore"}) {
		t.Errorf("the folder has %q", got)
	}
}

func TestPickedDatabaseBringsItsJournal(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "db", []byte(snapshottest.DatabasePage("stored"))), m.PutFile(t, "db-wal", []byte(snapshottest.WalStart+"stored")))
	snapshottest.PutFile(t, dir+"/db", snapshottest.DatabasePage("mine"))
	restore(t, m, root, "", Options{Target: dir + "/db", Include: snapshottest.Matcher(t, "db"), Overwrite: IfChanged})
	snapshottest.WantFile(t, dir+"/db-wal", snapshottest.WalStart+"stored")
}
