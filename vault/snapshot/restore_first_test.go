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

// The full restore counts the first files, links their other names, and leaves them as their
// programs have changed them.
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
	wantFile(t, filepath.Join(o.Target, "alias"), "new orders")
	wantFile(t, filepath.Join(o.Target, "photos", "a.jpg"), "a")
}

// Of two snapshots with the same file the later turn wins, whichever fails in the early pass.
func TestFirstFilesOfTwoSnapshots(t *testing.T) {
	for failing := range 2 {
		m := newMemStore()
		files := []Node{m.file(t, "db", []byte("old")), m.file(t, "db", []byte("newer"))}
		o := RestoreOptions{Target: t.TempDir(), Early: NewEarly()}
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
