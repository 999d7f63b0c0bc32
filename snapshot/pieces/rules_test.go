package pieces

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
)

const mib = 1 << 20

func segment(n int) ident.CID { return ident.SumDagCBOR([]byte{byte(n), byte(n >> 8)}) }

func segments(numbers ...int) (all []ident.CID) {
	for _, n := range numbers {
		all = append(all, segment(n))
	}
	return all
}

func TestLimits(t *testing.T) {
	for name, c := range map[string]struct {
		note Note
		read totals
		want Note
	}{
		"a first backup":         {Note{}, totals{50 * mib, 0}, Note{Size: 4096}},
		"at the limit of pieces": {Note{Size: 4096}, totals{256 * mib, 0}, Note{Size: 4096}},
		"beyond it":              {Note{Size: 4096}, totals{256*mib + 1, 0}, Note{Size: 8192}},
		"the size stays":         {Note{Size: 8192}, totals{mib, 0}, Note{Size: 8192}},
		"the largest":            {Note{}, totals{4096 * mib, 0}, Note{Size: 65536}},
		"too large":              {Note{Size: 65536}, totals{4096*mib + 1, 0}, Note{}},
		"one busy day":           {Note{Size: 4096}, totals{100, 51}, Note{Size: 4096, Busy: 1}},
		"then a usual one":       {Note{Size: 4096, Busy: 1}, totals{100, 50}, Note{Size: 4096}},
		"a long weekend":         {Note{Size: 4096, Busy: 2}, totals{100, 100}, Note{Size: 4096, Busy: 3}},
		"four busy days":         {Note{Size: 65536, Busy: 3}, totals{100, 51}, Note{Size: 4096, Pause: 30}},
		"the pause ends":         {Note{Size: 4096, Pause: 1}, totals{100, 0}, Note{Size: 4096}},
	} {
		if got := c.note.after(c.read); !reflect.DeepEqual(got, c.want) || !got.isValid() {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestCapping(t *testing.T) {
	var many []use
	for n := range manySegments + 2 {
		many = append(many, use{segment(n), int64(1000 + n), int64(1000 + n), int64(1000 + n)})
	}
	uses := []use{{segment(1), 100, 90, 90}, {segment(2), 100, 10, 10}, {segment(3), 1000, 500, 500}}
	for name, c := range map[string]struct {
		uses   []use
		stored int64
		want   []ident.CID
	}{
		"none":              {nil, 0, nil},
		"within the bound":  {uses, 1200, nil},
		"just beyond":       {uses, 1199, segments(2)},
		"emptiest first":    {uses, 600, segments(2, 3)},
		"no room at all":    {uses, 0, segments(2, 3, 1)},
		"a false size":      {[]use{{segment(1), 10, 90, 90}}, 0, nil},
		"too many":          {many, mib, segments(0, 1)},
		"more if they hold": {append(slices.Clone(many), use{segment(999), 8 * mib, 8 * mib, 8 * mib}), mib, segments(0)},
	} {
		if got := emptiest(slices.Clone(c.uses), c.stored, 100); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestLongListsAllowFewerSegments(t *testing.T) {
	for pieces, want := range map[int]int64{0: 69, 1000: 69, 12_000: 29, 100_000: 13} {
		if got := mostSegments(20*mib, 20*mib, pieces); got != want {
			t.Errorf("%d pieces may be in %d segments, not in %d", pieces, got, want)
		}
	}
}

func TestRunFollowsItsMode(t *testing.T) {
	for _, c := range []struct {
		mode Mode
		note Note
		size int
	}{
		{Split, Note{}, 0}, {Split, Note{Size: 8192}, 8192}, {Split, Note{Size: 8192, Pause: 1}, 0},
		{Watch, Note{Size: 8192}, 0}, {Keep, Note{}, 4096}, {Keep, Note{Size: 8192, Pause: 9}, 8192},
	} {
		if got := Begin(c.mode, c.note).Size(); got != c.size {
			t.Errorf("%+v: pieces of %d", c, got)
		}
	}
	r := Begin(Keep, Note{Busy: 1})
	for range mostPieces {
		r.Count(Chunk{Plain: 4096, IsPiece: true})
	}
	if next, _ := r.Next(); r.Size() != 0 || next.Size != 8192 || next.Busy+next.Pause > 0 {
		t.Errorf("after too many pieces: size %d, and then %+v", r.Size(), next)
	}
}

func TestRunNamesWhatIsEmptyAndRemembersIt(t *testing.T) {
	r := Begin(Split, Note{Size: 4096, Avoid: segments(7)})
	if _, hasRead := r.Next(); hasRead || !r.Avoids(segment(7)) || r.Avoids(ident.CID{}) {
		t.Fatal("a run without a database replaces the note, or avoids the wrong segments")
	}
	for range 100 { // a repeated piece does not fill its segment
		r.Count(Chunk{ID: seal.ChunkID{1}, Plain: 4096, IsPiece: true, Earlier: Place{segment(1), 100_000, 2000}})
	}
	r.Count(Chunk{ID: seal.ChunkID{2}, Plain: 4096, IsPiece: true, Earlier: Place{segment(7), 100_000, 2000}})
	r.Count(Chunk{ID: seal.ChunkID{3}, Plain: 4096, Earlier: Place{segment(3), 100_000, 2000}})
	if next, _ := r.Next(); !slices.Equal(next.Avoid, segments(1, 7)) {
		t.Errorf("avoids %v", next.Avoid)
	}
}

// A small database is read, and a large one rests. They share segment 1, and segment 2 has only the small one's pieces.
func TestADatabaseAtRestNeitherEmptiesASegmentNorExcusesOne(t *testing.T) {
	piece := func(id byte, in int, size, stored int64) Chunk {
		return Chunk{ID: seal.ChunkID{id}, Plain: 4096, IsPiece: true, Earlier: Place{segment(in), size, stored}}
	}
	for name, c := range map[string]struct {
		own  int64 // the size of segment 2
		want []ident.CID
	}{"its own segment is full": {12_000, nil}, "its own segment is half empty": {20_000, segments(2)}} {
		r := Begin(Split, Note{Size: 4096})
		r.CountUnchanged(piece(1, 1, mib, 800_000))
		r.CountUnchanged(piece(2, 2, c.own, 10_000)) // an earlier dump has it too
		r.CountUnchanged(piece(3, 3, mib, 1000))
		r.Count(piece(2, 2, c.own, 10_000))
		r.Count(piece(4, 1, mib, 5000))
		if next, _ := r.Next(); !slices.Equal(next.Avoid, c.want) {
			t.Errorf("%s: avoids %v", name, next.Avoid)
		}
	}
}

func TestLongestNoteIsRead(t *testing.T) {
	all := slices.Repeat(segments(1), mostAvoided)
	n := Note{Size: largestSize, Busy: 1, Pause: pauseBackups, Avoid: avoided(segments(2), all)}
	if got, err := ParseNote(n.Encode()); err != nil || !reflect.DeepEqual(got, n) || got.Avoid[0] != segment(2) {
		t.Fatal(err)
	}
}

func TestImpossibleNotesAreRefused(t *testing.T) {
	for _, n := range []Note{
		{Size: 1}, {Size: -4096}, {Size: 5000}, {Size: 2 * largestSize}, {Busy: -1}, {Busy: 4}, {Pause: -1}, {Pause: 31},
		{Avoid: slices.Repeat(segments(1), mostAvoided+1)},
	} {
		if p, err := wire.Encode(n); err == nil {
			if got, err := ParseNote(p); !errors.Is(err, ErrNote) || got.Size != 0 {
				t.Errorf("size %d, busy %d, pause %d: %v", n.Size, n.Busy, n.Pause, err)
			}
		}
	}
}

// FuzzParseNote wants every note that is accepted to be usable, and to lead to another that is accepted.
func FuzzParseNote(f *testing.F) {
	f.Add([]byte{})
	f.Add(Note{Size: 4096}.Encode())
	f.Add(Note{Size: 65536, Busy: 1, Pause: 30, Avoid: segments(1, 2)}.Encode())
	f.Fuzz(func(t *testing.T, p []byte) {
		n, err := ParseNote(p)
		if err != nil && !reflect.DeepEqual(n, Note{}) {
			t.Fatalf("%+v comes with %v", n, err)
		}
		r := Begin(Split, n)
		if size := r.Size(); size != 0 {
			for piece := range NewCutter(Kind{isDump: true}, [32]byte{}).Cut(p, 0, size) {
				r.Count(Chunk{Plain: len(piece), IsPiece: true})
			}
		}
		next, _ := r.Next()
		if again, err := ParseNote(next.Encode()); err != nil || !slices.Equal(again.Encode(), next.Encode()) {
			t.Fatalf("%+v: %v", next, err)
		}
	})
}
