//go:build slow

package past

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// bed is a vault in memory. A data chunk is stored in 10 bytes, and a tree object in none.
type bed struct {
	snapshot.Source
	objects map[seal.ChunkID][]byte
	snaps   []catalog.Snapshot
	failed  []string
	reads   atomic.Int64
	gate    chan struct{} // if set, holds back every read but the first
}

func newBed() (*bed, Reader) {
	b := &bed{objects: map[seal.ChunkID][]byte{}}
	return b, Reader{
		Open: func(context.Context, catalog.Snapshot) (Data, error) { return b, nil },
		Failed: func(s catalog.Snapshot, path string, _ error) {
			b.failed = append(b.failed, fmt.Sprintf("%d%.4s", s.Link.Entry.Height, path))
		},
	}
}

func (b *bed) Close() {}

func (b *bed) SizeOf(_ ident.PublicKey, kind seal.Kind, _ seal.ChunkID) (stored, coded int64, err error) {
	if kind == seal.KindTree {
		return 0, 0, nil
	}
	return 10, 20, nil
}

func (b *bed) Tree(_ context.Context, id seal.ChunkID) ([]byte, error) {
	if b.reads.Add(1) > 1 && b.gate != nil {
		<-b.gate
	}
	if p, ok := b.objects[id]; ok {
		return p, nil
	}
	return nil, errors.New("lost")
}

func (b *bed) object(name, kind string, value any) snapshot.Node {
	p := wire.MustEncode(map[string]any{"v": 1, kind: value})
	b.objects[blake3.Sum256(p)] = p
	return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Tree: blake3.Sum256(p)}
}

func (b *bed) dir(name string, nodes ...snapshot.Node) snapshot.Node {
	return b.object(name, "nodes", append([]snapshot.Node{}, nodes...))
}

func (b *bed) inParts(name string, nodes ...snapshot.Node) snapshot.Node {
	var ids []seal.ChunkID
	for _, n := range nodes {
		ids = append(ids, b.dir("", n).Tree)
	}
	return b.object(name, "parts", ids)
}

func file(name, text string) snapshot.Node {
	row := snapshot.Row{ID: blake3.Sum256([]byte(text)), Length: int64(len(text))}
	return snapshot.Node{Name: []byte(name), Type: snapshot.File, Size: row.Length, Content: snapshot.AppendRow(nil, row)}
}

func (b *bed) snap(nodes ...snapshot.Node) *catalog.Snapshot {
	s := catalog.Snapshot{Open: true, Info: snapshot.Snapshot{Root: b.dir("", nodes...).Tree, Paths: [][]byte{[]byte("/")}}}
	s.Link.CID, s.Link.Entry.Height = ident.SumRaw([]byte{byte(len(b.snaps))}), int64(len(b.snaps))
	b.snaps = append(b.snaps, s)
	return &b.snaps[len(b.snaps)-1]
}

func (b *bed) find(t *testing.T, r Reader, pattern string, q Query) (out []string) {
	t.Helper()
	var err error
	if q.Names, err = snapshot.NewMatcher([]string{pattern}, nil); err != nil {
		t.Error(err)
	}
	r.Find(t.Context(), b.snaps, q, func(s *catalog.Snapshot, m Match) { out = append(out, fmt.Sprint(s.Link.Entry.Height, m.Path)) })
	return out
}

func want(t *testing.T, text string, got ...any) {
	t.Helper()
	if s := strings.TrimSpace(fmt.Sprintln(got...)); s != text {
		t.Errorf("got  %.300s\nwant %s", s, text)
	}
}

func TestFindReadsEqualSubtreesOnce(t *testing.T) {
	b, r := newBed()
	x, y := file("x.pdf", "1"), file("y", "22")
	y.MTime[0] = 100
	b.snap(b.inParts("a", x, y), b.inParts("b", x, y))
	b.snap(b.inParts("b", x, y, file("z", "333")))
	want(t, "[0/a/x.pdf 0/b/x.pdf 1/b/x.pdf] true", b.find(t, r, "*.pdf", Query{}), int(b.reads.Load()) == len(b.objects))
	want(t, "[0/b/x.pdf 1/b/x.pdf]", b.find(t, r, "b/*.pdf", Query{}))
	want(t, "[0/a/y 0/b/y]", b.find(t, r, "*", Query{MinSize: &y.Size, MaxSize: &y.Size, Unique: true}))
	want(t, "[0/a/y] []", b.find(t, r, "/a", Query{Modified: Period{time.Unix(100, 0), time.Unix(100, 0)}}), b.failed)

	s := newSearch(nil, Query{Type: snapshot.File}.accepts)
	s.summaries.Room, s.listings.Room = 0, 0
	var paths []string
	r.with(b.snaps[0], func(in *trees) { s.run(t.Context(), in, func(m Match) { paths = append(paths, m.Path) }) })
	want(t, "[/a/x.pdf /a/y /b/x.pdf /b/y] 1 1", paths, s.listings.Len(), s.summaries.Len())
}

func TestFindFetchesInParallel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, r := newBed()
		var dirs []snapshot.Node
		for i := 10; i < 50; i++ {
			dirs = append(dirs, b.dir(fmt.Sprint(i), file("f", fmt.Sprint(i))))
		}
		b.snap(dirs...)
		b.gate = make(chan struct{})
		go func() {
			synctest.Wait()
			want(t, fmt.Sprint(1+workers), b.reads.Load())
			close(b.gate)
		}()
		want(t, "40", len(b.find(t, r, "f", Query{})))
	})
}

func TestBadTreesStopOnlyThemselves(t *testing.T) {
	b, r := newBed()
	f := file("f", "1")
	wide, deep := b.dir("a", f), b.dir("d", file("f", "2"))
	bottom := deep
	for range 80 {
		twin := wide
		twin.Name = []byte("b")
		wide = b.dir("a", wide, twin)
	}
	for range maxLevels {
		deep = b.dir("d", deep)
	}
	b.snap(wide)
	b.snap(deep)
	b.snap(b.inParts("p", f, f))
	b.snap(snapshot.Node{Name: []byte("a"), Type: snapshot.Dir, Tree: seal.ChunkID{1}}, bottom)
	b.snap(f).Open = false
	want(t, "[3/d/f]", b.find(t, r, "f", Query{}))
	want(t, "[0/ 1/d/d 2/p 3/a 4/]", b.failed)

	b.failed = nil
	d, err := r.Diff(t.Context(), Side{b.snaps[0], "/a"}, Side{b.snaps[3], "/a"}, DiffOptions{})
	want(t, "0 <nil> [3/]", d.Removed.Entries(), err, b.failed)
}

func TestDiff(t *testing.T) {
	b, r := newBed()
	same, touched := file("same", "s"), file("u", "u")
	b.snap(file("gone", "g"), b.inParts("p", file("m", "1"), same), file("rot", "a"), file("t", "t"), touched)
	touched.Mode = 0o600
	b.snap(b.inParts("p", file("m", "22"), file("n", "g"), same), file("rot", "b"), b.dir("t", same), touched)
	var got []string
	d, err := r.Diff(t.Context(), Side{b.snaps[0], "/"}, Side{b.snaps[1], "/"},
		DiffOptions{Metadata: true, Chunks: true, Changed: func(c Change) { got = append(got, c.Modifier+c.Path) }})
	want(t, "[-/gone M/p/m +/p/n M?/rot T/t/ +/t/same U/u] <nil> []", got, err, b.failed)
	want(t, "{2 1 0 2} {2 0 0 2} 2 2 3", d.Added, d.Removed, d.ChangedFiles, d.AddedChunks.DataChunks, d.RemovedChunks.DataChunks)
}

func TestHistoryTellsDeletedFromUnseen(t *testing.T) {
	b, r := newBed()
	b.snap()
	b.snap(file("f", "1"))
	b.snap().Info.Partial = true
	b.snap().Info.Unread = []snapshot.Unread{{Path: []byte("/f")}}
	b.snap().Info.Paths = [][]byte{[]byte("/other")}
	b.snap(file("f", "x")).Info.Host = "other"
	b.snap(file("f", "1"))
	b.snap()
	b.snap(file("f", "1"))
	b.snap(file("f", "2"))
	var got []string
	for _, v := range r.History(t.Context(), b.snaps, "/f", false) {
		got = append(got, fmt.Sprint(v.Number, ":", v.First.Link.Entry.Height, "-", v.Last.Link.Entry.Height))
	}
	want(t, "[1:1-6 2:5-5 0:7-7 3:8-8 4:9-9] []", got, b.failed)
}

func TestHistoryBehindALink(t *testing.T) {
	for target, versions := range map[string]string{"/outside": "[1] []", "../outside": "[1] []", "empty": "[1 0] []"} {
		b, r := newBed()
		b.snap(b.dir("shop", b.dir("link", file("f", "1"))))
		link := snapshot.Node{Name: []byte("link"), Type: snapshot.Symlink, Target: []byte(target)}
		b.snap(b.dir("shop", b.dir("empty"), link)).Info.Paths = [][]byte{[]byte("/shop")}
		var got []int
		for _, v := range r.History(t.Context(), b.snaps, "/shop/link/f", false) {
			got = append(got, v.Number)
		}
		want(t, versions, got, b.failed)
	}
}

func TestExaminerUsesWhatAHistoryHasRead(t *testing.T) {
	b, r := newBed()
	b.snap(b.dir("shop", file("f", "1")), b.dir("unseen", file("g", "1")))
	r, examiner := r.SharedWith(catalog.Examiner{})
	r.History(t.Context(), b.snaps, "/shop/f", false)
	before := b.reads.Load()
	data, _ := examiner.Read(t.Context(), b.snaps[0])
	defer data.Close()
	_, err := snapshot.Find(t.Context(), data, b.snaps[0].Info.Root, "/shop/f")
	want(t, "<nil> 0", err, b.reads.Load()-before)
	_, err = snapshot.Find(t.Context(), data, b.snaps[0].Info.Root, "/unseen/g")
	want(t, "<nil> 1", err, b.reads.Load()-before)
}

func TestStats(t *testing.T) {
	b, r := newBed()
	x, y := file("x", "1234"), file("y", "1234")
	x.Link[1], y.Link[1] = 1, 1
	large := file("z", "new one")
	list := b.object("", "chunks", large.Content).Tree
	large.Content, large.List = nil, append(list[:], 7, 0, 0, 0, 0, 0, 0, 0)
	b.snap(b.dir("a", x, y), file("old", "o"))
	b.snap(b.dir("a", x, y), b.dir("b", large))
	_, each := r.Sizer().RestoreSize(t.Context(), b.snaps)
	want(t, "[{3 1 0 5} {3 2 0 11}]", each)
	all, alone := r.StoredSize(t.Context(), b.snaps, b.snaps)
	want(t, "30 60 10 10", all.Stored, all.Coded, alone[0].Stored, alone[1].Stored)
	all, alone = r.StoredSize(t.Context(), b.snaps[1:], b.snaps)
	want(t, "20 10", all.Stored, alone[0].Stored)
	want(t, "{3 12 3 12}", r.Contents(t.Context(), b.snaps))
	var got []any
	for _, g := range r.Sizer().Growth(t.Context(), b.snaps, 1, 5) {
		got = append(got, g.Path, g.Before, g.After)
	}
	want(t, "[/b 0 7 / 9 15] []", got, b.failed)
}

func TestImportsOfRelativePaths(t *testing.T) {
	b, r := newBed()
	b.snap(b.dir("shop", file("f", "1")))
	b.snap(file("f", "2"))
	b.snap(file("f", "333")).Info.Omitted = &snapshot.Omitted{Truncated: true} // rewritten
	b.snap(b.dir("shop"))
	for i := range b.snaps {
		b.snaps[i].Info.Paths, b.snaps[i].Info.Carried = [][]byte{[]byte("/shop")}, &snapshot.Carried{}
	}
	for path, versions := range map[string]string{"/f": "[1:1 2:2] []", "/shop/f": "[1:0 0:3] []"} {
		var got []string
		for _, v := range r.History(t.Context(), b.snaps, path, false) {
			got = append(got, fmt.Sprint(v.Number, ":", v.First.Link.Entry.Height))
		}
		want(t, versions, got, b.failed)
	}
	var got []any
	for _, g := range r.Sizer().Growth(t.Context(), b.snaps[1:3], 1, 5) {
		got = append(got, g.Path, g.Before, g.After)
	}
	want(t, "[/ 1 3] []", got, b.failed)
}

func TestHistoryKeepsCopiesOfDevicesApart(t *testing.T) {
	b, r := newBed()
	b.snap(file("f", "1"))
	b.snap().Info.Carried = &snapshot.Carried{Via: "another device"}
	b.snap(file("f", "1"))
	want(t, "1 []", len(r.History(t.Context(), b.snaps, "/f", false)), b.failed)
}
