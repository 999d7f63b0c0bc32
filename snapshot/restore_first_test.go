package snapshot

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/seal"
)

func earlyPass(t *testing.T, m *memStore, root seal.ChunkID, o RestoreOptions, pattern string) Summary {
	t.Helper()
	first, err := NewMatcher([]string{pattern}, nil)
	must(t, err)
	sum, err := (&Restorer{Source: m.source(), Options: o.EarlyPass(first)}).Restore(t.Context(), root, "")
	must(t, err)
	return sum
}

// The full restore counts the first files, and leaves them as their programs have changed them.
func TestFirstFilesAreNotTouchedAgain(t *testing.T) {
	m := newMemStore()
	db, alias := m.file(t, "shop.db", []byte("orders")), m.file(t, "alias", []byte("orders"))
	db.Link, alias.Link = [2]int64{1, 1}, [2]int64{1, 1}
	photos := Node{Name: []byte("photos"), Type: Dir, Mode: 0o755, Tree: m.tree(t, m.file(t, "a.jpg", []byte("a")))}
	root := m.tree(t, alias, photos, db)
	o := RestoreOptions{Target: t.TempDir(), Overwrite: Always, Early: NewEarly()}
	earlyPass(t, m, root, o, "*.db")
	if names := listDir(t, o.Target); !slices.Equal(names, []string{"shop.db"}) {
		t.Fatalf("after the early pass: %q", names)
	}
	must(t, os.WriteFile(filepath.Join(o.Target, "shop.db"), []byte("new orders"), 0o644))
	if sum := restore(t, m, root, "", o); sum.Files != 3 || sum.Skipped != 0 {
		t.Errorf("%+v", sum)
	}
	wantFile(t, filepath.Join(o.Target, "shop.db"), "new orders")
	wantFile(t, filepath.Join(o.Target, "alias"), "orders")
	wantFile(t, filepath.Join(o.Target, "photos", "a.jpg"), "a")
}

// Another name of a first file is linked to it only while that holds the snapshot's data.
func TestOtherNameOfFirstFile(t *testing.T) {
	m := newMemStore()
	live, old := m.file(t, "live", []byte("monday")), m.file(t, "old", []byte("monday"))
	live.Link, old.Link = [2]int64{1, 1}, [2]int64{1, 1}
	root := m.tree(t, live, old)
	for _, replaced := range []bool{false, true} {
		o := RestoreOptions{Target: t.TempDir(), Early: NewEarly()}
		at := func(name string) string { return filepath.Join(o.Target, name) }
		earlyPass(t, m, root, o, "live")
		if replaced {
			putFile(t, at("saved"), "friday")
			must(t, os.Rename(at("saved"), at("live")))
		}
		restore(t, m, root, "", o)
		wantFile(t, at("old"), "monday")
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
		m := newMemStore()
		files := []Node{m.file(t, "db", []byte("old")), m.file(t, "db", []byte("newer"))}
		o := RestoreOptions{Target: t.TempDir(), Early: NewEarly(), Overwrite: IfChanged}
		failRows(m, files[failing], map[int]error{0: errAway})
		for o.Turn = range files {
			earlyPass(t, m, m.tree(t, files[o.Turn]), o, "db")
		}
		m.failChunk = nil
		for o.Turn = range files {
			restore(t, m, m.tree(t, files[o.Turn]), "", o)
		}
		wantFile(t, filepath.Join(o.Target, "db"), "newer")
	}
}

// A database removes its journal when it starts. Beside the newer data, the old journal would corrupt it.
func TestRemovedFirstFileStaysAway(t *testing.T) {
	m := newMemStore()
	root := m.tree(t, m.file(t, "shop.db", []byte("orders")), m.file(t, "shop.db-wal", []byte("journal")))
	o := RestoreOptions{Target: t.TempDir(), Early: NewEarly()}
	earlyPass(t, m, root, o, "shop.db*")
	must(t, os.Remove(filepath.Join(o.Target, "shop.db-wal")))
	sum := restore(t, m, root, "", o)
	if names := listDir(t, o.Target); !slices.Equal(names, []string{"shop.db"}) || sum.Files != 2 {
		t.Errorf("the target has %q: %+v", names, sum)
	}
}

// The system reports a lost write once, so the full restore would not hear of it.
func TestFirstFilesAreWrittenAgainAfterFailedFlush(t *testing.T) {
	m := newMemStore()
	root := m.tree(t, m.file(t, "db", []byte("orders")))
	o := RestoreOptions{Target: t.TempDir(), Early: NewEarly(), Sync: true}
	broken, err := openFolder(o.Target)
	must(t, err)
	broken.release()
	first, err := NewMatcher([]string{"db"}, nil)
	must(t, err)
	early, flushed := o.EarlyPass(first), false
	early.Progress = func(e Event) {
		if e.Action == Started {
			run := o.Early.runs[0]
			run.mu.Lock()
			defer run.mu.Unlock()
			flushed = run.top.disk.flushed
			run.disks = append(run.disks, &disk{folder: broken.retain().retain()})
		}
	}
	_, err = (&Restorer{Source: m.source(), Options: early}).Restore(t.Context(), root, "")
	if !flushed {
		t.Skip("files are flushed one by one on this disk")
	}
	if err == nil {
		t.Fatal("the flush has not failed")
	}
	must(t, os.WriteFile(filepath.Join(o.Target, "db"), make([]byte, len("orders")), 0o644))
	must(t, os.Chtimes(filepath.Join(o.Target, "db"), unfinished.Time(), unfinished.Time()))
	restore(t, m, root, "", o)
	wantFile(t, filepath.Join(o.Target, "db"), "orders")
}
