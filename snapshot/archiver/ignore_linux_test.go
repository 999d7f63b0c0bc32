package archiver

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/wire"
	"holdfast/snapshot"
	"holdfast/snapshot/ignorefile"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// ignoring walks paths with ignore files named .ig. It returns the files that it takes, below dir, and the reasons for the rest.
func ignoring(t *testing.T, dir string, o Options, given ...string) (a *Archiver, taken string, reasons map[string]string) {
	t.Helper()
	var files []string
	reasons = map[string]string{}
	o.IgnoreFile, o.Progress = ".ig", func(e snapshot.Event) {
		name := strings.TrimPrefix(e.Path, dir+"/")
		if e.Action == snapshot.Excluded {
			reasons[name] = strings.ReplaceAll(e.Reason, dir+"/", "")
		} else if e.Action == snapshot.Done && e.Type != snapshot.Dir {
			files = append(files, name)
		}
	}
	a = &Archiver{Options: o}
	_, _, _, err := a.Paths(t.Context(), given)
	must(t, err)
	slices.Sort(files)
	return a, strings.Join(files, " "), reasons
}

func TestIgnoreFilesBesideOtherRules(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir, "s/a.log s/a.tmp s/keep s/out/x s/out/named s/own/b.log s/marked/.skip s/marked/x s/sub/x link>s/a.log")
	snapshottest.PutFile(t, dir+"/.ig", "*")
	snapshottest.PutFile(t, dir+"/s/.ig", ".ig\n*.log\n!a.tmp\nout/\n")
	snapshottest.PutFile(t, dir+"/s/sub/.ig", "*")
	o := Options{Exclude: snapshottest.Matcher(t, "*.tmp", ".ig"), ExcludeIfPresent: []string{".skip"}}
	a, taken, reasons := ignoring(t, dir, o, dir+"/s", dir+"/s/out/named", dir+"/s/own", dir+"/link")
	if want := "link s/.ig s/keep s/marked/.skip s/out/named s/own/b.log s/sub/.ig"; taken != want {
		t.Errorf("taken: %s", taken)
	}
	want := map[string]string{
		"s/a.log": "pattern *.log in s/.ig", "s/a.tmp": "pattern *.tmp", "s/out/x": "pattern out/ in s/.ig",
		"s/marked/x": "its folder has the file .skip", "s/sub/x": "pattern * in s/sub/.ig",
	}
	if fmt.Sprint(reasons) != fmt.Sprint(want) || a.Notes().Ignored != 3 {
		t.Errorf("%d ignored: %q", a.Notes().Ignored, reasons)
	}
}

func TestAGivenLinkToAnIgnoredFileIsFollowed(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "s/a.log link>s/a.log")
	snapshottest.PutFile(t, dir+"/s/.ig", "*.log")
	root, _ := scoped(t, m, Options{IgnoreFile: ".ig"}, dir+"/s", dir+"/link")
	if n := snapshottest.Find(t, m, root, dir+"/link"); n.Type != snapshot.File {
		t.Errorf("it is stored as a %s", n.Type)
	}
}

func TestAnIgnoreFileThatCannotBeUsedHidesNothing(t *testing.T) {
	write := func(text string) func(string) error {
		return func(at string) error { return os.WriteFile(at, []byte(text), 0o600) }
	}
	for name, create := range map[string]func(at string) error{
		"a link":            func(at string) error { return os.Symlink("../.ig", at) },
		"a pipe":            func(at string) error { return unix.Mkfifo(at, 0o600) },
		"a folder":          func(at string) error { return os.Mkdir(at, 0o700) },
		"too large":         write("x\n" + strings.Repeat("#", ignorefile.MaxSize)),
		"too many patterns": write(strings.Repeat("x\n", 5000)),
		"UTF-16":            write("\xff\xfex\x00"),
		"too slow":          write("x*\n" + strings.Repeat("**/*"+strings.Repeat("a", 120)+"b*\n", 500)),
	} {
		dir, file := t.TempDir(), "sub/"+strings.Repeat("x", 200)
		plant(t, dir, "x "+file)
		snapshottest.PutFile(t, dir+"/.ig", "x*")
		must(t, create(dir+"/sub/.ig"))
		a, taken, reasons := ignoring(t, dir, Options{}, dir)
		failed := a.Notes().NotApplied
		if !strings.Contains(taken, file) || len(reasons) != 1 {
			t.Errorf("%s: left out %q", name, reasons)
		}
		if len(failed) != 1 || failed[0].Path != dir+"/sub/.ig" {
			t.Errorf("%s: the warnings are %v", name, failed)
		}
	}
}

func TestIgnoreFilesBeyondTheRecordHideNothing(t *testing.T) {
	dir := t.TempDir()
	for i := range 20 {
		plant(t, dir, fmt.Sprintf("%02d/x", i))
		snapshottest.PutFile(t, fmt.Sprintf("%s/%02d/.ig", dir, i), "x\n"+strings.Repeat(strings.Repeat("a", 999)+"\n", 60))
	}
	a, _, reasons := ignoring(t, dir, Options{}, dir)
	if got := [3]int{len(reasons), len(a.Omitted().IgnoreFiles), len(a.Notes().NotApplied)}; got != [3]int{17, 17, 3} {
		t.Errorf("ignored, recorded and warned of: %v", got)
	}
}

func TestAFolderThatWaitsToBeWrittenHoldsNoPatterns(t *testing.T) {
	d := newPendingDir(newArchiving(snapshottest.NewMemStore(), Options{}), nil, snapshot.Node{})
	d.ignoring = new(ignorefile.Rules)
	d.reserve(t.Context()) // a file that is still being read
	d.leave(t.Context())
	if d.ignoring != nil {
		t.Error("they are still in memory")
	}
}

func TestIgnoreFileNeedsAName(t *testing.T) {
	a := Archiver{Options: Options{IgnoreFile: "a/.ig"}}
	if _, _, _, err := a.Paths(t.Context(), []string{t.TempDir()}); !errors.Is(err, snapshot.ErrPattern) {
		t.Error(err)
	}
}

// Otherwise a folder could keep its first reading, and the record have the patterns of the second.
func TestLaterPassesKeepTheFirstIgnoreFiles(t *testing.T) {
	s := newChangingSource(t)
	s.archiver.Options.IgnoreFile = ".ig"
	s.write("x/.ig", "a")
	for _, name := range []string{"x/a", "x/b", "y/a"} {
		s.write(name, name)
	}
	s.run(func() {}, func() { s.write("x/.ig", "b"); s.write("y/.ig", "a") })
	scope := snapshot.NewScope([]string{s.dir}, s.archiver.Omitted())
	for name, want := range map[string]bool{"/x/a": false, "/x/b": true, "/y/a": true} {
		_, err := snapshot.Find(t.Context(), s.store.Source(), s.root, s.dir+name)
		if got := [2]bool{err == nil, scope.Covers(s.dir + name)}; got != [2]bool{want, want} {
			t.Errorf("%s: stored and covered: %v", name, got)
		}
	}
}

func TestDeleteSparesWhatTheSnapshotsIgnoreFilesExclude(t *testing.T) {
	for name, later := range map[string]func(at string) error{
		"kept": func(string) error { return nil }, "gone": os.Remove,
		"changed": func(at string) error { return os.WriteFile(at, []byte("extra\n"), 0o600) },
	} {
		dir, m := t.TempDir(), snapshottest.NewMemStore()
		plant(t, dir, "doc a.log build/x sub/b.log sub/keep.log sub/build")
		snapshottest.PutFile(t, dir+"/.ig", "*.log\nbuild/\n")
		snapshottest.PutFile(t, dir+"/sub/.ig", "!keep*.log\n")
		root, o := scoped(t, m, Options{IgnoreFile: ".ig"}, dir)
		plant(t, dir, "new.log new/build/y new/c.log")
		want := snapshottest.ListDir(t, dir)
		plant(t, dir, "extra new/extra sub/keep2.log other/build")
		must(t, later(dir+"/.ig"))
		o.Target, o.Delete, o.Overwrite = dir, true, restorer.Always
		restore(t, m, root, dir, o)
		if got := snapshottest.ListDir(t, dir); !slices.Equal(got, want) {
			t.Errorf("%s: %q remain", name, got)
		}
	}
}

func TestOnlyAReaderOfIgnoreFilesMayDelete(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir, "a.log")
	snapshottest.PutFile(t, dir+"/.ig", "*.log")
	a, _, _ := ignoring(t, dir, Options{}, dir)
	p, err := wire.Encode(a.Omitted())
	must(t, err)
	var earlier struct {
		Paths     [][]byte `cbor:"paths"`
		Truncated bool     `cbor:"truncated,omitempty"`
	}
	var today snapshot.Omitted
	must(t, errors.Join(wire.Decode(p, &earlier), wire.Decode(p, &today)))
	s := snapshot.Snapshot{Paths: [][]byte{[]byte(dir)}, Omitted: &today}
	if err := s.CheckDelete(); err != nil || !earlier.Truncated {
		t.Errorf("today: %v; earlier releases read %+v", err, earlier)
	}
	record, omit := s.OmitMore()
	omit(strings.Repeat("z", snapshot.MaxOmitted))
	s.Omitted = record
	if s.CheckDelete() == nil {
		t.Error("a record that has overflowed in a rewrite counts as whole")
	}
}

func TestPathsThatAreIgnoredByTypeStayUncoveredBeyondTheRecord(t *testing.T) {
	o := &snapshot.Omitted{IgnoreName: []byte(".ig"), IgnoreFiles: []snapshot.IgnoreFile{{Folder: []byte("/"), Patterns: []byte("build/")}}}
	for _, o.MoreByType = range []bool{false, true} {
		if scope := snapshot.NewScope(nil, o); scope.Covers("/build") == o.MoreByType || scope.Covers("/build/.ig") {
			t.Errorf("more: %v", o.MoreByType)
		}
	}
}

func TestDeleteSparesNewFilesOutsideAListOfWantedOnes(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "sub/a.go sub/a.o")
	snapshottest.PutFile(t, dir+"/.ig", "*\n!*/\n!*.go\n")
	root, o := scoped(t, m, Options{IgnoreFile: ".ig"}, dir)
	plant(t, dir, "sub/b.o")
	want := snapshottest.ListDir(t, dir)
	plant(t, dir, "sub/b.go new/c.go")
	o.Target, o.Delete = dir, true
	restore(t, m, root, dir, o)
	if got := snapshottest.ListDir(t, dir); !slices.Equal(got, want) {
		t.Errorf("%q remain", got)
	}
}
