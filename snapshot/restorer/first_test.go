package restorer

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

func earlyPass(t *testing.T, m *snapshottest.MemStore, root seal.ChunkID, o Options, pattern string) Summary {
	t.Helper()
	first, err := snapshot.NewMatcher([]string{pattern}, nil)
	must(t, err)
	sum, err := (&Restorer{Source: m.Source(), Options: o.EarlyPass(first)}).Restore(t.Context(), root, "")
	must(t, err)
	return sum
}

// The full restore counts the first files, and leaves them as their programs have changed them.
func TestFirstFilesAreNotTouchedAgain(t *testing.T) {
	m := snapshottest.NewMemStore()
	db, alias := m.PutFile(t, "shop.db", []byte("orders")), m.PutFile(t, "alias", []byte("orders"))
	db.Link, alias.Link = [2]int64{1, 1}, [2]int64{1, 1}
	photos := snapshot.Node{Name: []byte("photos"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "a.jpg", []byte("a")))}
	root := m.PutTree(t, alias, photos, db)
	o := Options{Target: t.TempDir(), Overwrite: Always, Early: NewEarly()}
	earlyPass(t, m, root, o, "*.db")
	if names := snapshottest.ListDir(t, o.Target); !slices.Equal(names, []string{"shop.db"}) {
		t.Fatalf("after the early pass: %q", names)
	}
	must(t, os.WriteFile(filepath.Join(o.Target, "shop.db"), []byte("new orders"), 0o644))
	if sum := restore(t, m, root, "", o); sum.Files != 3 || sum.Skipped != 0 {
		t.Errorf("%+v", sum)
	}
	snapshottest.WantFile(t, filepath.Join(o.Target, "shop.db"), "new orders")
	snapshottest.WantFile(t, filepath.Join(o.Target, "alias"), "orders")
	snapshottest.WantFile(t, filepath.Join(o.Target, "photos", "a.jpg"), "a")
}

// Another name of a first file is linked to it only while that holds the snapshot's data.
func TestOtherNameOfFirstFile(t *testing.T) {
	m := snapshottest.NewMemStore()
	live, old := m.PutFile(t, "live", []byte("monday")), m.PutFile(t, "old", []byte("monday"))
	live.Link, old.Link = [2]int64{1, 1}, [2]int64{1, 1}
	root := m.PutTree(t, live, old)
	for _, replaced := range []bool{false, true} {
		o := Options{Target: t.TempDir(), Early: NewEarly()}
		at := func(name string) string { return filepath.Join(o.Target, name) }
		earlyPass(t, m, root, o, "live")
		if replaced {
			snapshottest.PutFile(t, at("saved"), "friday")
			must(t, os.Rename(at("saved"), at("live")))
		}
		restore(t, m, root, "", o)
		snapshottest.WantFile(t, at("old"), "monday")
		a, err := os.Stat(at("live"))
		must(t, err)
		b, err := os.Stat(at("old"))
		must(t, err)
		if os.SameFile(a, b) == replaced {
			t.Errorf("replaced is %v, and so is linked", replaced)
		}
	}
}

// Of two snapshots with the same file the later turn wins, whichever fails in the early pass.
func TestFirstFilesOfTwoSnapshots(t *testing.T) {
	for failing := range 2 {
		m := snapshottest.NewMemStore()
		files := []snapshot.Node{m.PutFile(t, "db", []byte("old")), m.PutFile(t, "db", []byte("newer"))}
		o := Options{Target: t.TempDir(), Early: NewEarly(), Overwrite: IfChanged}
		failRows(m, files[failing], map[int]error{0: errAway})
		for o.Turn = range files {
			earlyPass(t, m, m.PutTree(t, files[o.Turn]), o, "db")
		}
		m.FailChunk = nil
		for o.Turn = range files {
			restore(t, m, m.PutTree(t, files[o.Turn]), "", o)
		}
		snapshottest.WantFile(t, filepath.Join(o.Target, "db"), "newer")
	}
}

// A database removes its journal when it starts. Beside the newer data, the old journal would corrupt it.
func TestRemovedFirstFileStaysAway(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, m.PutFile(t, "shop.db", []byte("orders")), m.PutFile(t, "shop.db-wal", []byte("journal")))
	o := Options{Target: t.TempDir(), Early: NewEarly()}
	earlyPass(t, m, root, o, "shop.db*")
	must(t, os.Remove(filepath.Join(o.Target, "shop.db-wal")))
	sum := restore(t, m, root, "", o)
	if names := snapshottest.ListDir(t, o.Target); !slices.Equal(names, []string{"shop.db"}) || sum.Files != 2 {
		t.Errorf("the target has %q: %+v", names, sum)
	}
}

// The system reports a lost write once, so the full restore would not hear of it.
func TestFirstFilesAreWrittenAgainAfterFailedFlush(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, m.PutFile(t, "db", []byte("orders")))
	o := Options{Target: t.TempDir(), Early: NewEarly(), Sync: true}
	broken, err := filesys.OpenFolder(o.Target)
	must(t, err)
	broken.Release()
	first, err := snapshot.NewMatcher([]string{"db"}, nil)
	must(t, err)
	early, flushed := o.EarlyPass(first), false
	early.Progress = func(e snapshot.Event) {
		if e.Action == snapshot.Started {
			run := o.Early.runs[0]
			run.mu.Lock()
			defer run.mu.Unlock()
			flushed = run.top.disk.flushed
			run.disks = append(run.disks, &disk{folder: broken.Retain().Retain()})
		}
	}
	_, err = (&Restorer{Source: m.Source(), Options: early}).Restore(t.Context(), root, "")
	if !flushed {
		t.Skip("files are flushed one by one on this disk")
	}
	if err == nil {
		t.Fatal("the flush has not failed")
	}
	must(t, os.WriteFile(filepath.Join(o.Target, "db"), make([]byte, len("orders")), 0o644))
	must(t, os.Chtimes(filepath.Join(o.Target, "db"), unfinished.Time(), unfinished.Time()))
	restore(t, m, root, "", o)
	snapshottest.WantFile(t, filepath.Join(o.Target, "db"), "orders")
}
