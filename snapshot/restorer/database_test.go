package restorer

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

func TestDatabaseIsStoredAsACopyOrWithItsJournals(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	for _, name := range []string{"locked.db", "till.db"} {
		snapshottest.PutFile(t, filepath.Join(dir, name), snapshottest.DatabasePage("old"))
	}
	for _, name := range []string{"locked.db-wal", "till.db-wal", "till.db-shm", "till.db-journal", "till.db-notes", "travel", "travel-journal"} {
		snapshottest.PutFile(t, filepath.Join(dir, name), snapshottest.WalStart+"first")
	}
	snapshottest.PutFile(t, filepath.Join(dir, "till.db-journal"), "a diary")
	a := archiver.Archiver{Sink: m, Options: archiver.Options{CopyDatabase: snapshottest.Copier(t)}}
	root, stats, _, err := a.Paths(t.Context(), []string{dir})
	if changed := a.Notes().Changed; err != nil || stats.Changed != 1 || len(changed) != 1 || changed[0].Path != snapshot.PathIn(dir)+"/locked.db" || changed[0].Err == nil {
		t.Fatalf("%+v, %v", changed, err)
	}
	target := t.TempDir()
	if sum := restore(t, m, root, snapshot.PathIn(dir), Options{Target: target}); !slices.Equal(sum.Changed, []string{snapshot.PathIn(dir) + "/locked.db"}) {
		t.Errorf("the restore names %q", sum.Changed)
	}
	if got, want := snapshottest.ListDir(t, target), []string{"locked.db", "locked.db-wal", "till.db", "till.db-journal", "till.db-notes", "travel", "travel-journal"}; !slices.Equal(got, want) {
		t.Errorf("stored %q, want %q", got, want)
	}
	snapshottest.WantFile(t, filepath.Join(target, "till.db"), snapshottest.DatabasePage("with first"))

	snapshottest.PutFile(t, filepath.Join(dir, "till.db-wal"), snapshottest.WalStart+"second")
	allSame := func(_ context.Context, path string, _ *snapshot.Node) (*snapshot.Node, bool) {
		return snapshottest.Find(t, m, root, path), true
	}
	for _, given := range []string{dir, filepath.Join(dir, "till.db")} {
		next, _, _, err := (&archiver.Archiver{Sink: m, Options: archiver.Options{CopyDatabase: snapshottest.Copier(t), Unchanged: allSame}}).Paths(t.Context(), []string{given})
		must(t, err)
		restore(t, m, next, snapshot.PathIn(dir), Options{Target: target, Overwrite: Always})
		snapshottest.WantFile(t, filepath.Join(target, "till.db"), snapshottest.DatabasePage("with second"))
	}
}

func TestOldJournalsAreMovedAside(t *testing.T) {
	m, then := snapshottest.NewMemStore(), time.Now().Add(-time.Hour).Truncate(time.Minute)
	file := func(name, content string, database bool) snapshot.Node {
		n := m.PutFile(t, name, []byte(content))
		n.Database, n.MTime = database, snapshot.TimeOf(then)
		return n
	}
	copied, plain := m.PutTree(t, file("db", snapshottest.DatabasePage("new"), true)), m.PutTree(t, file("db", snapshottest.DatabasePage("new"), false))
	both := m.PutTree(t, file("db", snapshottest.DatabasePage("new"), false), file("db-wal", snapshottest.WalStart+"new", false))
	const aside = "db db-shm.before-restore db-wal.before-restore"
	for name, c := range map[string]struct {
		root                [32]byte
		sub, db, wal, names string // the target's db seems unchanged by size and time
		o                   Options
		stays               bool
	}{
		"a copy":                     {root: copied, db: "old", wal: "anything", o: Options{Overwrite: IfChanged}, names: aside},
		"only the journals are left": {root: copied, wal: "anything", names: aside},
		"one file":                   {root: both, sub: "/db", db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: IfChanged}, names: "db db-shm.before-restore db-wal db-wal.before-restore"},
		"an older snapshot":          {root: plain, db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: IfChanged}, names: aside},
		"with delete":                {root: copied, db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: IfChanged, Delete: true}, names: aside},
		"work in its journal":        {root: copied, db: "old", wal: snapshottest.WalStart, names: "db db-shm db-wal", stays: true},
		"its own journal":            {root: both, wal: snapshottest.WalStart, o: Options{Overwrite: Never}, names: "db db-shm.before-restore db-wal db-wal.before-restore"},
		"kept despite delete":        {root: copied, db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: Never, Delete: true}, names: "db db-shm db-wal", stays: true},
		"no journal but by name":     {root: plain, wal: "diary", names: "db db-shm db-wal"},
		"newer by its journal":       {root: copied, db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: IfNewer}, names: "db db-shm db-wal", stays: true},
		"a dry run":                  {root: copied, db: "old", wal: snapshottest.WalStart, o: Options{Overwrite: IfChanged, DryRun: true}, names: "db db-shm db-wal", stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			c.o.Target = t.TempDir()
			db := filepath.Join(c.o.Target, "db")
			if c.db != "" {
				snapshottest.PutFile(t, db, snapshottest.DatabasePage(c.db))
				must(t, os.Chtimes(db, then, then))
			}
			snapshottest.PutFile(t, db+"-wal", c.wal)
			snapshottest.PutFile(t, db+"-shm", "index")
			sum := restore(t, m, c.root, c.sub, c.o)
			if got := strings.Join(snapshottest.ListDir(t, c.o.Target), " "); got != c.names || len(sum.Aside) != strings.Count(got, asideSuffix) {
				t.Errorf("the target has %q, and %q are named", got, sum.Aside)
			}
			snapshottest.WantFile(t, db, snapshottest.DatabasePage(map[bool]string{true: "old", false: "new"}[c.stays]))
		})
	}
	t.Run("a database that stays gets no journal", func(t *testing.T) {
		target := t.TempDir()
		snapshottest.PutFile(t, filepath.Join(target, "db"), snapshottest.DatabasePage("newer"))
		if restore(t, m, both, "", Options{Target: target, Overwrite: IfNewer}); len(snapshottest.ListDir(t, target)) != 1 {
			t.Errorf("the target has %q", snapshottest.ListDir(t, target))
		}
	})
}

// unitCase is one restore of a database, by the words that TestDatabaseAndJournalsAreOneUnit chooses from.
type unitCase struct {
	snapshot, target, exclude, first, failing string
	overwrite                                 Overwrite
	delete, encrypted                         bool
	age                                       time.Duration // how much later the target was changed
}

func (c unitCase) page(text string) string {
	if c.encrypted {
		return "no plain header." + snapshottest.DatabasePage(text)[16:]
	}
	return snapshottest.DatabasePage(text)
}

// files returns what the snapshot and the target have.
func (c unitCase) files() (stored, before map[string]string) {
	stored = map[string]string{"db": c.page("new")}
	if c.snapshot == "journals" {
		stored["db-shm"], stored["db-wal"] = "new index", snapshottest.WalStart+"new"
	}
	return stored, map[string]map[string]string{
		"nothing":      {},
		"closed":       {"db": c.page("old")},
		"open":         {"db": c.page("old"), "db-shm": "old shm", "db-wal": snapshottest.WalStart + "older"},
		"crashed":      {"db": c.page("old"), "db-journal": "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"},
		"orphans":      {"db-wal": snapshottest.WalStart + "older"},
		"lookalike":    {"db": c.page("old")},
		"same file":    {"db": c.page("new")},
		"later commit": {"db": c.page("new"), "db-wal": snapshottest.WalStart + "older"},
		"restored":     stored,
	}[c.target]
}

func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	for _, name := range snapshottest.ListDir(t, dir) {
		p, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		files[name] = string(p)
	}
	return files
}

func (c unitCase) run(t *testing.T, dir string) {
	must(t, os.Mkdir(dir, 0o755))
	m, then := snapshottest.NewMemStore(), time.Unix(1e9, 0)
	stored, before := c.files()
	var nodes []snapshot.Node
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		n := m.PutFile(t, name, []byte(stored[name]))
		n.Database, n.MTime = c.snapshot == "copy", snapshot.TimeOf(then)
		if nodes = append(nodes, n); name == c.failing {
			failRows(m, n, map[int]error{0: errAway})
		}
	}
	for name, content := range before {
		at := then.Add(c.age)
		if content == stored[name] || c.target == "lookalike" {
			at = then
		}
		snapshottest.PutFile(t, filepath.Join(dir, name), content)
		must(t, os.Chtimes(filepath.Join(dir, name), at, at))
	}
	root := m.PutTree(t, nodes...)
	o := Options{
		Target: dir, Overwrite: c.overwrite, Delete: c.delete, Exclude: snapshottest.Matcher(t, strings.Fields(c.exclude)...),
		Early: NewEarly(), Check: Check,
	}
	var early map[string]string
	if c.first != "" {
		sum := earlyPass(t, m, root, o, c.first)
		if early = filesIn(t, dir); c.exclude != "db" {
			c.check(t, early, sum)
		}
	}
	sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, "")
	must(t, err)
	after := filesIn(t, dir)
	c.check(t, after, sum)
	if c.first == "db" && c.exclude != "db" && c.failing == "" && !maps.Equal(early, after) {
		t.Errorf("%+v: the full pass has changed %q to %q", c, early, after)
	}
	due := c.overwrite == Always || before["db"] == "" || c.target == "same file" || c.overwrite == IfChanged && c.target != "lookalike"
	if due && c.exclude != "db" && c.failing == "" && (after["db"] != stored["db"] || after["db-wal"] != stored["db-wal"]) {
		t.Errorf("%+v: not restored: %q", c, after)
	}
}

// check asserts the invariant.
func (c unitCase) check(t *testing.T, after map[string]string, sum Summary) {
	stored, before := c.files()
	for name, content := range before {
		if name != "db" && after[name] != content && after[name+asideSuffix] != content {
			t.Errorf("%+v: %s is lost: %q", c, name, after)
		}
	}
	live := maps.Clone(after)
	maps.DeleteFunc(live, func(name, _ string) bool { return strings.Contains(name, asideSuffix) })
	if _, ok := live[c.failing]; !ok && c.failing != "db" && sum.Failed > 0 {
		delete(stored, c.failing) // it is reported
	}
	switch {
	case live["db"] == "" && before["db"] == "" && c.exclude == "db": // journals alone are plain files
	case maps.Equal(after, before):
	case maps.Equal(live, stored) && c.exclude != "db":
	default:
		t.Errorf("%+v: the target has %q", c, after)
	}
}

// After any restore a database lies beside its own earlier journals or beside the snapshot's, and no earlier journal is lost.
func TestDatabaseAndJournalsAreOneUnit(t *testing.T) {
	random, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	for i := 0; i < effort.Pick(150, 1000) && !t.Failed(); i++ {
		unitCase{
			snapshot:  pick("copy", "plain", "journals", "journals"),
			target:    pick("nothing", "closed", "open", "crashed", "orphans", "lookalike", "same file", "later commit", "restored"),
			exclude:   pick("", "", "db", "db-wal"),
			first:     pick("", "", "db", "db-wal"),
			failing:   pick("", "", "db", "db-wal"),
			overwrite: Overwrite(random.IntN(len(overwriteNames))),
			delete:    random.IntN(2) == 0,
			encrypted: random.IntN(2) == 0,
			age:       time.Duration(2*random.IntN(2)-1) * time.Hour,
		}.run(t, filepath.Join(dir, fmt.Sprint(i)))
	}
}
