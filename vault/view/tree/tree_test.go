//go:build slow

package tree_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
)

func find(t *testing.T, tr *tree.Tree, path string) tree.Entry {
	t.Helper()
	e, err := tr.Find(t.Context(), path)
	if err != nil {
		t.Fatal(path, err)
	}
	return e
}

// expectLists compares listings; ! stands for an error.
func expectLists(t *testing.T, tr *tree.Tree, lists map[string]string) {
	t.Helper()
	for path, want := range lists {
		var names []string
		for e, err := range tr.List(t.Context(), find(t, tr, path)) {
			if err != nil {
				e.Name = "!"
			}
			names = append(names, e.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
}

func TestNoSnapshotHidesAnother(t *testing.T) {
	var v treetest.Vault
	v.Add(v.File("a")).Info.Tags = []string{"../x", "../x"}
	v.Add(v.File("b")).Info.Partial = true
	v.Add(v.File("c")).Link.Time = v.All[0].Link.Time
	v.All[0].Link.CID, v.All[2].Link.CID = ident.NewCID(ident.DagCBOR, [32]byte{31: 1}), ident.NewCID(ident.DagCBOR, [32]byte{31: 2})
	expectLists(t, v.Serve(t), map[string]string{
		"/":                    "hosts ids latest snapshots tags",
		"ids":                  v.All[0].ID() + " " + v.All[2].ID() + " " + v.All[1].ID()[:8],
		"hosts/till":           "2026-03-01T00-00-00Z 2026-03-01T00-00-00Z-" + v.All[2].ID() + " 2026-03-02T00-00-00Z-partial latest",
		"tags/%2E.%2Fx":        "2026-03-01T00-00-00Z latest",
		"tags/%2E.%2Fx/latest": "a",
		"ids/" + v.All[1].ID(): "b",
		"latest":               "c",
	})
}

func TestDirectoriesInParts(t *testing.T) {
	var v treetest.Vault
	part := func(a, b string) snapshot.Node { return v.Dir("", v.File(a), v.File(b)) }
	one, two, lost := part("b", "d"), part("f", "h"), part("x", "y")
	v.Add(v.Parted("good", one, two, part("j", "l")), v.Parted("twice", one, one), v.Parted("torn", one, lost))
	v.Lose(lost.Tree)
	tr := v.Serve(t)
	for i, c := range "abcdefghijklm" {
		if _, err := tr.Find(t.Context(), "latest/good/"+string(c)); (err == nil) != (i%2 == 1) || v.Failures.Load() != 0 {
			t.Errorf("%c: %v", c, err)
		}
	}
	expectLists(t, tr, map[string]string{"latest/good": "b d f h j l", "latest/twice": "b d !", "latest/torn": "b d !"})
	if _, err := tr.Find(t.Context(), "latest/torn/x"); err == nil || errors.Is(err, tree.ErrNotFound) {
		t.Errorf("a name in a lost part: %v", err)
	}
}

func withLists(v *treetest.Vault, name string, lists ...snapshot.Node) snapshot.Node {
	n := v.File(name)
	for _, l := range lists {
		id := v.Object("chunks", l.Content)
		n.List, n.Size = binary.LittleEndian.AppendUint64(append(n.List, id[:]...), uint64(l.Size)), n.Size+l.Size
	}
	return n
}

func TestEveryRangeOfSparseFiles(t *testing.T) {
	const want = "\x00\x00abcd\x00efghi\x00\x00"
	var v treetest.Vault
	for _, n := range []snapshot.Node{v.File("f", "abc", "de", "fghi"), withLists(&v, "f", v.File("", "abc", "de"), v.File("", "f", "ghi"))} {
		n.Size, n.Extents = int64(len(want)), []int64{2, 4, 7, 5}
		v.Add(n)
	}
	tr := v.Serve(t)
	for _, s := range v.All {
		f := tr.Open(find(t, tr, "ids/"+s.ID()+"/f"))
		for off := range len(want) + 1 {
			for size := range len(want) + 2 {
				p := bytes.Repeat([]byte("?"), size)
				n, err := f.ReadAt(t.Context(), p, int64(off))
				if string(p[:n]) != want[off:min(off+size, len(want))] || (err == io.EOF) != (n < size) {
					t.Fatalf("%d bytes at %d: %q, %v", size, off, p[:n], err)
				}
			}
		}
	}
}

func TestBadContentIsAnError(t *testing.T) {
	var v treetest.Vault
	short, list := v.File("short"), v.File("", "x")
	short.Content, short.Size, list.Size = snapshot.AppendRow(nil, snapshot.Row{ID: v.Put([]byte("x")), Length: 4}), 4, 4
	v.Add(v.File("away", "away"), short, withLists(&v, "list", list))
	v.Lose(v.Put([]byte("away")))
	tr, p := v.Serve(t), make([]byte, 4)
	for i, name := range []string{"away", "short", "list"} {
		if _, err := tr.Open(find(t, tr, "latest/"+name)).ReadAt(t.Context(), p, 0); err == nil || err == io.EOF || v.Failures.Load() != int64(i+1) {
			t.Errorf("%s: %v", name, err)
		}
	}
	v.Put([]byte("away"))
	if _, err := tr.Open(find(t, tr, "latest/away")).ReadAt(t.Context(), p, 0); err != nil {
		t.Errorf("the failure is remembered: %v", err)
	}
}

func TestOnlyRunsAreReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v treetest.Vault
		var chunks []string
		for i := range 56 { // more than the cache holds
			chunks = append(chunks, strings.Repeat(string(rune(i)), 1<<20))
		}
		v.Add(v.File("f", chunks...))
		tr := v.Serve(t)
		f, p := tr.Open(find(t, tr, "latest/f")), make([]byte, 128<<10)
		read := func(from, n int64) int64 {
			for off := from; off < from+n; off += int64(len(p)) {
				if _, err := f.ReadAt(t.Context(), p, off); err != nil || p[0] != byte(off>>20) {
					t.Fatal(off, err)
				}
			}
			synctest.Wait()
			return v.Fetched.Load()
		}
		if n := read(20<<20, 1); n != 1 || v.Expected.Load() != 0 {
			t.Errorf("one look fetched %d chunks", n)
		}
		if n := read(0, 6<<20); n < 10 || n > 16 || v.Expected.Load() == 0 {
			t.Errorf("reading 6 chunks fetched %d and announced %d", n, v.Expected.Load())
		}
		if all, again := read(6<<20, 50<<20), read(0, 1); all != 56 || again != 57 {
			t.Errorf("%d chunks fetched, %d with the first once more", all, again)
		}
	})
}

// The programs that use a mount share one File.
func TestTwoRunsInOneFileAreReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v treetest.Vault
		var chunks []string
		for i := range 12 {
			chunks = append(chunks, strings.Repeat(string(rune(i)), 1<<20))
		}
		v.Add(v.File("f", chunks...))
		tr := v.Serve(t)
		f, p := tr.Open(find(t, tr, "latest/f")), make([]byte, 128<<10)
		for off := int64(0); off < 1<<20; off += int64(len(p)) {
			for _, begin := range []int64{0, 6 << 20} {
				if _, err := f.ReadAt(t.Context(), p, begin+off); err != nil {
					t.Fatal(err)
				}
			}
		}
		synctest.Wait()
		if n := v.Fetched.Load(); n != 4 {
			t.Errorf("%d chunks fetched, and not two for each reader", n)
		}
	})
}

func TestRefreshKeepsFilesAndLeavesOldConnections(t *testing.T) {
	var v treetest.Vault
	v.Add(v.File("old", "old"))
	tr := v.Serve(t)
	f := tr.Open(find(t, tr, "latest/old"))
	for i := range 10 {
		v.Add(v.File(fmt.Sprint(i)))
		if err := tr.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		find(t, tr, fmt.Sprint("latest/", i))
	}
	p := make([]byte, 3)
	if _, err := f.ReadAt(t.Context(), p, 0); err != nil || string(p) != "old" || v.Unclosed.Load() > 5 {
		t.Errorf("%q, %v, %d open", p, err, v.Unclosed.Load())
	}
}

func TestSearch(t *testing.T) {
	var v treetest.Vault
	for _, content := range []string{"1", "1", "2"} {
		v.Add(v.File("Bill.PDF", content), v.File(fmt.Sprint(len(v.All))))
	}
	tr := v.Serve(t)
	for _, text := range []string{"ILL", "*.pdf"} {
		found := tr.Search(t.Context(), tr.Root(), tree.Query{Text: text, Hits: 2, Entries: 100})
		if len(found.Hits) != 2 || found.Cut || found.Hits[1].Snapshot.ID() != v.All[1].ID() {
			t.Errorf("%s: %+v", text, found)
		}
	}
}

func TestSearchSkipsEqualPartsOfAFolder(t *testing.T) {
	const files, nights = 3000, 10
	var v treetest.Vault
	var nodes []snapshot.Node
	for i := range files {
		nodes = append(nodes, v.File(fmt.Sprintf("%04d", i)))
	}
	for night := range nights {
		nodes[7] = v.File("0007", fmt.Sprint(night))
		var parts []snapshot.Node
		for some := range slices.Chunk(nodes, files/100) {
			parts = append(parts, v.Dir("", some...))
		}
		v.Add(v.Parted("large", parts...))
	}
	tr := v.Serve(t)
	found := tr.Search(t.Context(), tr.Root(), tree.Query{Text: "0007", Hits: nights, Entries: files + nights*files/50})
	if len(found.Hits) != nights || found.Cut || found.Unread > 0 {
		t.Errorf("%d hits, cut: %v, unread: %d", len(found.Hits), found.Cut, found.Unread)
	}
}

func TestSearchEndsInAnEndlessTree(t *testing.T) {
	var v treetest.Vault
	a := v.Dir("a")
	for range snapshot.MaxDepth + 5 {
		b := a
		b.Name = []byte("b")
		a = v.Dir("a", a, b)
	}
	v.Add(a)
	tr := v.Serve(t)
	if found := tr.Search(t.Context(), tr.Root(), tree.Query{Text: "x", Hits: 1, Entries: 2000}); !found.Cut || found.Unread == 0 {
		t.Errorf("%+v", found)
	}
}

func TestIncompleteSnapshotWarnsWhenRead(t *testing.T) {
	var v treetest.Vault
	v.Add(v.File("f"))
	v.Add(v.File("f")).Info.Partial = true
	v.Add(v.File("f")).Info.Stats.Unread = 1
	v.Add(v.File("f")).Info.Emptied = [][]byte{[]byte("/srv")}
	tr := v.Serve(t)
	for i, s := range v.All {
		if find(t, tr, "ids/"+s.ID()+"/f"); v.Warnings.Load() != int64(i) {
			t.Errorf("%d warnings after snapshot %d", v.Warnings.Load(), i)
		}
	}
}
