package snapshot

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

const walStart = "\x37\x7f\x06\x82"

func databasePage(text string) string {
	return "SQLite format 3\x00" + text + strings.Repeat(" ", smallestPage-16-len(text))
}

// copier stands in for SQLite: its copy is a page that names the -wal's content. It fails for "locked.db".
func copier(t *testing.T) func(context.Context, string, fs.FileInfo) (*os.File, func(), error) {
	return func(_ context.Context, path string, _ fs.FileInfo) (*os.File, func(), error) {
		if filepath.Base(path) == "locked.db" {
			return nil, nil, errors.New("locked")
		}
		wal, _ := os.ReadFile(path + "-wal")
		copied := filepath.Join(t.TempDir(), "copy")
		putFile(t, copied, databasePage("with "+strings.TrimPrefix(string(wal), walStart)))
		f, err := os.Open(copied)
		return f, func() { f.Close() }, err
	}
}

func TestDatabaseIsStoredAsACopyOrWithItsJournals(t *testing.T) {
	dir, m := t.TempDir(), newMemStore()
	for _, name := range []string{"locked.db", "till.db"} {
		putFile(t, filepath.Join(dir, name), databasePage("old"))
	}
	for _, name := range []string{"locked.db-wal", "till.db-wal", "till.db-shm", "till.db-journal", "till.db-notes", "travel", "travel-journal"} {
		putFile(t, filepath.Join(dir, name), walStart+"first")
	}
	putFile(t, filepath.Join(dir, "till.db-journal"), "a diary")
	a := Archiver{Sink: m, Options: ArchiveOptions{CopyDatabase: copier(t)}}
	root, stats, _, err := a.Paths(t.Context(), []string{dir})
	if changed := a.Notes().Changed; err != nil || stats.Changed != 1 || len(changed) != 1 || changed[0].Path != PathIn(dir)+"/locked.db" || changed[0].Err == nil {
		t.Fatalf("%+v, %v", changed, err)
	}
	target := t.TempDir()
	if sum := restore(t, m, root, PathIn(dir), RestoreOptions{Target: target}); !slices.Equal(sum.Changed, []string{PathIn(dir) + "/locked.db"}) {
		t.Errorf("the restore names %q", sum.Changed)
	}
	if got, want := listDir(t, target), []string{"locked.db", "locked.db-wal", "till.db", "till.db-journal", "till.db-notes", "travel", "travel-journal"}; !slices.Equal(got, want) {
		t.Errorf("stored %q, want %q", got, want)
	}
	wantFile(t, filepath.Join(target, "till.db"), databasePage("with first"))

	putFile(t, filepath.Join(dir, "till.db-wal"), walStart+"second")
	allSame := func(_ context.Context, path string, _ *Node) (*Node, bool) { return find(t, m, root, path), true }
	for _, given := range []string{dir, filepath.Join(dir, "till.db")} {
		next, _, _, err := (&Archiver{Sink: m, Options: ArchiveOptions{CopyDatabase: copier(t), Unchanged: allSame}}).Paths(t.Context(), []string{given})
		must(t, err)
		restore(t, m, next, PathIn(dir), RestoreOptions{Target: target, Overwrite: Always})
		wantFile(t, filepath.Join(target, "till.db"), databasePage("with second"))
	}
}

func TestChangedFileIsNeverTakenForUnchanged(t *testing.T) {
	old := Node{Type: File, Size: 1, MTime: Time{1, 1}}
	now, read := old, Span{Time{1000, 0}, Time{1000, 0}}
	if !now.sameSince(&old, read) {
		t.Fatal("the same file differs")
	}
	if old.Changed = true; now.sameSince(&old, read) {
		t.Error("a database that could not be copied is not tried again")
	}
}

func TestOldJournalsAreMovedAside(t *testing.T) {
	m, then := newMemStore(), time.Now().Add(-time.Hour).Truncate(time.Minute)
	file := func(name, content string, database bool) Node {
		n := m.file(t, name, []byte(content))
		n.Database, n.MTime = database, TimeOf(then)
		return n
	}
	copied, plain := m.tree(t, file("db", databasePage("new"), true)), m.tree(t, file("db", databasePage("new"), false))
	both := m.tree(t, file("db", databasePage("new"), false), file("db-wal", walStart+"new", false))
	const aside = "db db-shm.before-restore db-wal.before-restore"
	for name, c := range map[string]struct {
		root                [32]byte
		sub, db, wal, names string // the target's db seems unchanged by size and time
		o                   RestoreOptions
		stays               bool
	}{
		"a copy":                     {root: copied, db: "old", wal: "anything", o: RestoreOptions{Overwrite: IfChanged}, names: aside},
		"only the journals are left": {root: copied, wal: "anything", names: aside},
		"one file":                   {root: both, sub: "/db", db: "old", wal: walStart, o: RestoreOptions{Overwrite: IfChanged}, names: "db db-shm.before-restore db-wal db-wal.before-restore"},
		"an older snapshot":          {root: plain, db: "old", wal: walStart, o: RestoreOptions{Overwrite: IfChanged}, names: aside},
		"with delete":                {root: copied, db: "old", wal: walStart, o: RestoreOptions{Overwrite: IfChanged, Delete: true}, names: aside},
		"work in its journal":        {root: copied, db: "old", wal: walStart, o: RestoreOptions{Started: time.Now().Add(time.Hour)}, names: "db db-shm db-wal", stays: true},
		"its own journal":            {root: both, wal: walStart, o: RestoreOptions{Overwrite: Never}, names: "db db-shm.before-restore db-wal db-wal.before-restore"},
		"kept despite delete":        {root: copied, db: "old", wal: walStart, o: RestoreOptions{Overwrite: Never, Delete: true}, names: "db db-shm db-wal", stays: true},
		"no journal but by name":     {root: plain, wal: "diary", names: "db db-shm db-wal"},
		"newer by its journal":       {root: copied, db: "old", wal: walStart, o: RestoreOptions{Overwrite: IfNewer}, names: "db db-shm db-wal", stays: true},
		"a dry run":                  {root: copied, db: "old", wal: walStart, o: RestoreOptions{Overwrite: IfChanged, DryRun: true}, names: "db db-shm db-wal", stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			c.o.Target = t.TempDir()
			db := filepath.Join(c.o.Target, "db")
			if c.db != "" {
				putFile(t, db, databasePage(c.db))
				must(t, os.Chtimes(db, then, then))
			}
			putFile(t, db+"-wal", c.wal)
			putFile(t, db+"-shm", "index")
			sum := restore(t, m, c.root, c.sub, c.o)
			if got := strings.Join(listDir(t, c.o.Target), " "); got != c.names || len(sum.Aside) != strings.Count(got, asideSuffix) {
				t.Errorf("the target has %q, and %q are named", got, sum.Aside)
			}
			wantFile(t, db, databasePage(map[bool]string{true: "old", false: "new"}[c.stays]))
		})
	}
	t.Run("a database that stays gets no journal", func(t *testing.T) {
		target := t.TempDir()
		putFile(t, filepath.Join(target, "db"), databasePage("newer"))
		if restore(t, m, both, "", RestoreOptions{Target: target, Overwrite: IfNewer}); len(listDir(t, target)) != 1 {
			t.Errorf("the target has %q", listDir(t, target))
		}
	})
}
