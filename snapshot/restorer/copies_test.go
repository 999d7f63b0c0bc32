package restorer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// copiesBed is a tree of files with few different contents, in two directories.
type copiesBed struct {
	*snapshottest.MemStore
	root     seal.ChunkID
	fetched  map[seal.ChunkID]int
	contents map[string][]byte // by path
}

func newCopiesBed(t testing.TB, size, files, different int) *copiesBed {
	t.Helper()
	b := &copiesBed{MemStore: snapshottest.NewMemStore(), fetched: map[seal.ChunkID]int{}, contents: map[string][]byte{}}
	b.ChunkSize = 1 << 20
	var dirs []snapshot.Node
	for _, dir := range []string{"a", "b"} {
		var nodes []snapshot.Node
		for i := range files {
			name := fmt.Sprintf("%03d", i)
			content := bytes.Repeat(fmt.Appendf(nil, "content %03d ", i%different), size/12)
			b.contents[dir+"/"+name] = content
			nodes = append(nodes, b.PutFile(t, name, content))
		}
		dirs = append(dirs, snapshot.Node{Name: []byte(dir), Type: snapshot.Dir, Mode: 0o755, Tree: b.PutTree(t, nodes...)})
	}
	b.root = b.PutTree(t, dirs...)
	b.FailChunk = func(id seal.ChunkID) error {
		b.Mu.Lock()
		defer b.Mu.Unlock()
		b.fetched[id]++
		return nil
	}
	return b
}

// restore restores all and returns how many chunks were fetched.
func (b *copiesBed) restore(t *testing.T, o Options) int {
	t.Helper()
	clear(b.fetched)
	restore(t, b.MemStore, b.root, "", o)
	n := 0
	for _, k := range b.fetched {
		n += k
	}
	return n
}

func (b *copiesBed) check(t *testing.T, target string, except string) {
	t.Helper()
	for path, want := range b.contents {
		got, err := os.ReadFile(filepath.Join(target, path))
		if path != except && (err != nil || !bytes.Equal(got, want)) {
			t.Errorf("%s: %v, or another content", path, err)
		}
	}
}

// What is in the target already is not fetched again.
func TestCopiesAreFetchedOnce(t *testing.T) {
	b := newCopiesBed(t, 5000, 30, 7)
	for _, workers := range []int{1, 4} {
		target := t.TempDir()
		n := b.restore(t, Options{Target: target, Check: Check, Workers: workers})
		if n < 7 || n > 7*workers {
			t.Errorf("%d workers: %d chunks fetched, 7 are different", workers, n)
		}
		b.check(t, target, "")
	}
	if n := b.restore(t, Options{Target: t.TempDir(), Workers: 1}); n != 60 {
		t.Errorf("%d chunks fetched, with nothing to check copies with", n)
	}
	large := newCopiesBed(t, maxCopied+12, 3, 1)
	if n := large.restore(t, Options{Target: t.TempDir(), Check: Check, Workers: 1}); n != 6 {
		t.Errorf("%d chunks of 6 large files fetched", n)
	}
}

// A file that was changed after it was restored is no source of copies.
func TestChangedCopyIsNotTaken(t *testing.T) {
	for name, change := range map[string]func(path string) error{
		"other bytes": func(path string) error { return os.WriteFile(path, bytes.Repeat([]byte("x"), 4992), 0o600) },
		"shorter":     func(path string) error { return os.Truncate(path, 100) },
		"gone":        os.Remove,
		"a folder": func(path string) error {
			os.Remove(path)
			return os.Mkdir(path, 0o700)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newCopiesBed(t, 5000, 10, 1)
			target := t.TempDir()
			changed := ""
			n := b.restore(t, Options{Target: target, Check: Check, Workers: 1, Progress: func(e snapshot.Event) {
				if e.Type == snapshot.File && e.Action == snapshot.Done && changed == "" {
					changed = strings.TrimPrefix(e.Path, "/")
					if err := change(filepath.Join(target, changed)); err != nil {
						t.Error(err)
					}
				}
			}})
			if n != 2 {
				t.Errorf("%d chunks fetched, not 2", n)
			}
			b.check(t, target, changed)
		})
	}
}

// However many files there are and however long their paths, little is remembered.
func TestCopiesAreBounded(t *testing.T) {
	var c restoredCopies
	node := func(i int) *snapshot.Node {
		id := seal.ChunkID{byte(i), byte(i >> 8), byte(i >> 16), 1}
		return &snapshot.Node{Type: snapshot.File, Size: 9, Content: snapshot.AppendRow(nil, snapshot.Row{ID: id, Length: 9})}
	}
	rel := "/" + strings.Repeat("n", 2000)
	for i := range 100_000 {
		n := node(i)
		if c.plan(n) {
			t.Fatalf("file %d is there before it was restored", i)
		}
		c.add(n, rel)
		if !c.plan(n) {
			t.Fatalf("file %d was forgotten at once", i)
		}
	}
	if got := len(c.files) * (copyCost + len(rel)); got > copyMemory || c.size > copyMemory {
		t.Errorf("%d bytes are remembered, counted as %d", got, c.size)
	}
}
