package object

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot/pieces"
	"holdfast/snapshot/pieces/piecestest"
	"holdfast/vault/index"
)

// nights backs one source up again and again, as the vault does.
type nights struct {
	*bed
	note pieces.Note
	lost []ident.CID // segments without holders
}

// night is one backup.
type night struct {
	files  []Content
	commit Commit
	sent   int64              // of data segments
	refers map[ident.CID]bool // its reference set
}

func newNights(t *testing.T) *nights { return &nights{bed: newBed(t, erasure.Code{K: 2, N: 4}, 0)} }

func (n *nights) backUp(files ...[]byte) night {
	n.t.Helper()
	made, run := night{refers: map[ident.CID]bool{}}, pieces.Begin(pieces.Split, n.note)
	place := func(id seal.ChunkID) (index.Place, bool) { return n.index.Own(seal.KindData, id, n.own) }
	w := n.writer()
	for _, file := range files {
		c, err := w.SplitFile(n.t.Context(), bytes.NewReader(file), NewSplitter(run, place))
		if err != nil {
			n.t.Fatal(err)
		}
		made.files = append(made.files, c)
	}
	made.commit = n.finish(w)
	n.note, _ = run.Next()
	for _, s := range made.commit.Index.Segments {
		made.sent += int64(s.Size)
	}
	for _, c := range made.files {
		for row := range slices.Chunk(c.Rows, rowSize) {
			p, _ := place(seal.ChunkID(row[:32]))
			made.refers[p.Segment] = true
		}
	}
	return made
}

// restore reads a night's first file with a new reader whose spool is in a folder, and returns the bytes fetched.
func (n *nights) restore(of night, want []byte, dir string) (fetched int64, _ error) {
	r := n.reader(func(c *ReaderConfig) {
		c.Spool, c.Prefers, c.CacheSegments = NewSpool(dir), func(s ident.CID) bool { return of.refers[s] }, 1
		c.Locate = func(segment ident.CID) (Location, error) {
			l, err := n.locate(segment)
			if slices.Contains(n.lost, segment) {
				l.Nodes = nil
			}
			return l, err
		}
	})
	defer r.Close()
	var got []byte
	err := r.Chunks(pieces.Reading(n.t.Context()), of.files[0].Rows, func(_ int, plain []byte) error {
		got = append(got, plain...)
		return nil
	})
	if err == nil && !bytes.Equal(got, want) {
		n.t.Fatal("other bytes came back")
	}
	return r.cfg.Counters.Fetched.Load(), err
}

func TestAYearOfNightsStaysSmallAndClose(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	for kind, newTill := range map[string]func(int, uint64) *piecestest.Till{"sqlite": piecestest.SQLite, "dump": piecestest.Dump} {
		t.Run(kind, func(t *testing.T) {
			n, till, dir := newNights(t), newTill(1<<19, seeded.Seed(t)), t.TempDir()
			var sent, whole int64
			var later []func()
			for day := range 365 {
				till.Trade([]float64{0.03, 0.03, 0.03, 0.03, 0.03, 0.1, 0}[day%7])
				file := till.Bytes()
				made, fresh := n.backUp(file), int64(len(file)/2) // it compresses to half
				sent, whole = sent+made.sent, whole+fresh
				if day%30 != 4 {
					continue
				}
				later = append(later, func() { // when later nights have stored many of its pieces again
					if fetched, err := n.restore(made, file, dir); err != nil || fetched > fresh*26/10 || len(made.refers) > 70 {
						t.Errorf("night %d: fetched %d of %d segments, and a fresh backup has %d: %v", day, fetched, len(made.refers), fresh, err)
					}
				})
			}
			for _, restore := range later {
				restore()
			}
			if t.Logf("sent %d of %d bytes", sent, whole); sent > whole/5 {
				t.Error("that is more than a fifth")
			}
		})
	}
}

func TestOnlyChangedChunksOfDatabasesAreSplit(t *testing.T) {
	n, till, photo := newNights(t), piecestest.SQLite(2<<20, 1), noise(1<<20, 1)
	small := piecestest.SQLite(pieces.LeastFile/2, 2).Bytes()
	first := n.backUp(till.Bytes(), photo, small)
	plain := newNights(t)
	if want := plain.store(plain.writer(), till.Bytes()); !bytes.Equal(first.files[0].Rows, want.Rows) {
		t.Error("a first backup is cut differently")
	}
	till.Trade(0) // adds a page
	small[len(small)-1]++
	second := n.backUp(till.Bytes(), noise(1<<20, 2), small)
	before, after := first.files[0].Rows, second.files[0].Rows
	if same := len(before) - rowSize; !bytes.HasPrefix(after, before[:same]) || len(after) <= len(before) {
		t.Errorf("%d rows became %d, or unchanged chunks were split", len(before)/rowSize, len(after)/rowSize)
	}
	if len(second.files[1].Rows) > 5*rowSize || len(second.files[2].Rows) != rowSize {
		t.Error("another file was split")
	}
	sorts := map[uint32]map[bool]bool{}
	for _, c := range second.commit.Index.Chunks {
		if sorts[c.Segment] == nil {
			sorts[c.Segment] = map[bool]bool{}
		}
		sorts[c.Segment][bytes.Contains(after, c.ID[:])] = true
	}
	if len(sorts) != 2 || len(sorts[0]) != 1 || len(sorts[1]) != 1 {
		t.Errorf("pieces share a segment with other chunks: %v", sorts)
	}
}

func TestRewrittenDatabaseStaysWhole(t *testing.T) {
	n, till := newNights(t), piecestest.SQLite(1<<19, 1)
	var isSplit []bool
	for range 7 {
		till.Rewrite()
		isSplit = append(isSplit, len(n.backUp(till.Bytes()).files[0].Rows) > 10*rowSize)
	}
	if !slices.Equal(isSplit, []bool{false, true, true, true, true, false, false}) {
		t.Errorf("split: %v", isSplit)
	}
}

// scattered returns the last of some nights whose segments are too long for the cache of short ones.
func scattered(t *testing.T) (*nights, night, []byte) {
	n, till := newNights(t), piecestest.SQLite(10<<20, 1)
	var last night
	for range 4 {
		till.Trade(0.3)
		last = n.backUp(till.Bytes())
	}
	return n, last, till.Bytes()
}

func TestEachSegmentOfPiecesIsFetchedOnce(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n, last, want := scattered(t)
	var all int64
	for segment := range last.refers {
		l, _ := n.locate(segment)
		all += 2 * l.Descriptor.RowSize()
	}
	if fetched, err := n.restore(last, want, t.TempDir()); err != nil || fetched != all {
		t.Errorf("fetched %d bytes of segments with %d: %v", fetched, all, err)
	}
	if _, err := n.restore(last, want, filepath.Join(t.TempDir(), "missing")); err != nil {
		t.Errorf("without a temporary file: %v", err)
	}
}

func TestLostSegmentOfPiecesIsAnErrorUnlessTheyHaveCopies(t *testing.T) {
	n, till := newNights(t), piecestest.SQLite(1<<19, 1)
	n.backUp(till.Bytes())
	till.Rewrite()
	first := n.backUp(till.Bytes())
	n.note.Avoid = []ident.CID{first.commit.Segments[0].CID}
	second := n.backUp(till.Bytes())
	if second.sent != first.sent {
		t.Fatalf("an avoided segment of %d bytes was stored again in %d", first.sent, second.sent)
	}
	lose := func(of night) { n.lost = append(n.lost, of.commit.Segments[0].CID) }
	lose(first)
	if _, err := n.restore(first, till.Bytes(), t.TempDir()); err != nil {
		t.Errorf("with a later copy: %v", err)
	}
	lose(second)
	if _, err := n.restore(first, till.Bytes(), t.TempDir()); !errors.Is(err, ErrLost) {
		t.Errorf("without any: %v", err)
	}
}

func TestIndexPartsBehindLongListsComeAtOnce(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	var commits []Commit
	for night := range uint64(10) {
		w := b.writer()
		if _, err := w.Tree(t.Context(), noise(smallSegment, night)); err != nil {
			t.Fatal(err)
		}
		commits = append(commits, b.finish(w))
	}
	trips := b.farFrom(commits...).trips(t, b.readerConfig(), func(t *testing.T, r *Reader) {
		for _, c := range commits {
			r.Ahead(t.Context(), c.Segments[0].CID)
		}
		for _, c := range commits {
			if x, err := r.Index(t.Context(), c.Segments[0].CID); err != nil || x.Chunks[0] != c.Index.Chunks[0] {
				t.Fatalf("%+v, %v", x, err)
			}
		}
	})
	if trips != 2 {
		t.Errorf("%d round trips", trips)
	}
}
