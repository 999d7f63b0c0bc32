package snapshot

import (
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
)

// unitCase is one restore of a database, by the words that TestDatabaseAndJournalsAreOneUnit chooses from.
type unitCase struct {
	snapshot, target, exclude, first, failing string
	overwrite                                 Overwrite
	delete, encrypted                         bool
	age                                       time.Duration // how much later the target was changed
}

func (c unitCase) page(text string) string {
	if c.encrypted {
		return "no plain header." + databasePage(text)[16:]
	}
	return databasePage(text)
}

// files returns what the snapshot and the target have.
func (c unitCase) files() (stored, before map[string]string) {
	stored = map[string]string{"db": c.page("new")}
	if c.snapshot == "journals" {
		stored["db-shm"], stored["db-wal"] = "new index", walStart+"new"
	}
	return stored, map[string]map[string]string{
		"nothing":      {},
		"closed":       {"db": c.page("old")},
		"open":         {"db": c.page("old"), "db-shm": "old shm", "db-wal": walStart + "older"},
		"crashed":      {"db": c.page("old"), "db-journal": "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"},
		"orphans":      {"db-wal": walStart + "older"},
		"lookalike":    {"db": c.page("old")},
		"same file":    {"db": c.page("new")},
		"later commit": {"db": c.page("new"), "db-wal": walStart + "older"},
		"restored":     stored,
	}[c.target]
}

func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	for _, name := range listDir(t, dir) {
		p, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		files[name] = string(p)
	}
	return files
}

func (c unitCase) run(t *testing.T, dir string) {
	must(t, os.Mkdir(dir, 0o755))
	m, then := newMemStore(), time.Unix(1e9, 0)
	stored, before := c.files()
	var nodes []Node
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		n := m.file(t, name, []byte(stored[name]))
		n.Database, n.MTime = c.snapshot == "copy", TimeOf(then)
		if nodes = append(nodes, n); name == c.failing {
			failRows(m, n, map[int]error{0: errAway})
		}
	}
	for name, content := range before {
		at := then.Add(c.age)
		if content == stored[name] || c.target == "lookalike" {
			at = then
		}
		putFile(t, filepath.Join(dir, name), content)
		must(t, os.Chtimes(filepath.Join(dir, name), at, at))
	}
	root := m.tree(t, nodes...)
	o := RestoreOptions{
		Target: dir, Overwrite: c.overwrite, Delete: c.delete, Exclude: matcher(t, strings.Fields(c.exclude)...),
		Early: NewEarly(), Check: testCheck,
	}
	var early map[string]string
	if c.first != "" {
		sum := earlyPass(t, m, root, o, c.first)
		if early = filesIn(t, dir); c.exclude != "db" {
			c.check(t, early, sum)
		}
	}
	sum, err := (&Restorer{Source: m.source(), Options: o}).Restore(t.Context(), root, "")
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
