package archiver

import (
	"context"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// A program begins to write just after the backup has looked whether the database is at rest.
func TestDatabaseAtRestIsNeverMixedWithALaterState(t *testing.T) {
	frames := snapshottest.WalStart + strings.Repeat("frame", 10)
	for name, c := range map[string]struct {
		look           int
		file, written  string
		names, content string
		verbatim       bool
	}{
		"no write":           {0, "", "", "db db-wal", "old", true},
		"before the reading": {1, "db", snapshottest.DatabasePage("new") + "page", "db", "with ", false},
		"during the reading": {2, "db", snapshottest.DatabasePage("new") + "page", "db", "with ", false},
		"before its journal": {2, "db-wal", frames, "db", "old", true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, m := t.TempDir(), snapshottest.NewMemStore()
			snapshottest.PutFile(t, filepath.Join(dir, "db"), snapshottest.DatabasePage("old"))
			snapshottest.PutFile(t, filepath.Join(dir, "db-wal"), "")
			looks := 0
			a := Archiver{Sink: m, Options: Options{
				CopyDatabase: snapshottest.Copier(t),
				Now:          func() time.Time { return time.Now().Add(time.Hour) },
				DatabaseAtRest: func(context.Context, string, fs.FileInfo) bool {
					if looks++; looks == c.look {
						snapshottest.PutFile(t, filepath.Join(dir, c.file), c.written)
					}
					return true
				},
			}}
			root, stats, _, err := a.Paths(t.Context(), []string{dir})
			must(t, err)
			target := t.TempDir()
			restore(t, m, root, snapshot.PathIn(dir), restorer.Options{Target: target})
			snapshottest.WantFile(t, filepath.Join(target, "db"), snapshottest.DatabasePage(c.content))
			if got := strings.Join(snapshottest.ListDir(t, target), " "); got != c.names || stats.Changed+stats.Unread > 0 {
				t.Errorf("stored %q: %+v", got, stats)
			}
			if n := snapshottest.Find(t, m, root, snapshot.PathIn(dir)+"/db"); !n.Database || n.Verbatim != c.verbatim {
				t.Errorf("%+v", n)
			}
		})
	}
}

// Release f9276782 stored every database as a copy, and damaged some.
func TestCopyOfADatabaseIsNeverTakenForUnchanged(t *testing.T) {
	for _, verbatim := range []bool{false, true} {
		now := snapshot.Node{Type: snapshot.File, Size: snapshot.SmallestPage, MTime: snapshot.Time{1, 1}}
		old := now
		takeContent(&old, &snapshot.Node{Size: snapshot.SmallestPage, Database: true, Verbatim: verbatim})
		if same := sameSince(&now, &old, snapshot.Span{From: snapshot.Time{1000, 0}, To: snapshot.Time{1000, 0}}); same != verbatim {
			t.Errorf("verbatim: %v, unchanged: %v", verbatim, same)
		}
	}
}

// A locked program has written to its journal during the reading, and has emptied it again.
func TestDatabaseIsNotAtRestIfItsJournalChangesDuringTheReading(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	snapshottest.PutFile(t, filepath.Join(dir, "db"), snapshottest.DatabasePage("old"))
	snapshottest.PutFile(t, filepath.Join(dir, "db-journal"), "")
	m.DuringFile = func([]byte) { snapshottest.PutFile(t, filepath.Join(dir, "db-journal"), "\x00") }
	root, _ := archive(t, m, Options{
		CopyDatabase:   snapshottest.Copier(t),
		Now:            func() time.Time { return time.Now().Add(time.Hour) },
		DatabaseAtRest: func(context.Context, string, fs.FileInfo) bool { return true },
	}, dir)
	if n := snapshottest.Find(t, m, root, snapshot.PathIn(dir)+"/db"); n.Verbatim {
		t.Errorf("%+v", n)
	}
}
