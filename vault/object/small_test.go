package object

import (
	"testing"

	"holdfast/erasure"
	"holdfast/seal"
)

// Data is in the metadata segment only if the commit has no other. The index identity never opens it.
func TestSmallCommitHasOneSegment(t *testing.T) {
	for name, c := range map[string]struct {
		files, trees []int
		segments     int
	}{
		"a few files":    {[]int{10_000, 1, 20_000}, []int{100}, 1},
		"the limit":      {[]int{smallLimit - directoryRow}, nil, 1},
		"a byte more":    {[]int{smallLimit - directoryRow + 1}, nil, 2},
		"grows later":    {[]int{10_000, smallLimit, 10}, []int{100}, 2},
		"part A is full": {[]int{10, 10_000}, []int{seal.MaxChunk, seal.MaxChunk - 5000}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
			w := b.writer()
			var files []Content
			for i, size := range c.files {
				files = append(files, b.store(w, noise(size, uint64(i))))
			}
			for i, size := range c.trees {
				if _, err := w.Tree(t.Context(), noise(size, uint64(i))); err != nil {
					t.Fatal(err)
				}
			}
			done := b.finish(w)
			if len(done.Segments) != c.segments {
				t.Fatalf("%d segments, want %d", len(done.Segments), c.segments)
			}
			for _, chunk := range done.Index.Chunks {
				if chunk.Kind == seal.KindData && chunk.Segment != 0 {
					t.Errorf("data in segment %d", chunk.Segment)
				}
			}
			owner := b.reader()
			appendOnly := b.reader(func(c *ReaderConfig) { c.Identities = []seal.Identity{b.lane} })
			for i, size := range c.files {
				b.mustLoad(owner, files[i], noise(size, uint64(i)))
				_, err := load(appendOnly, files[i])
				wantErr(t, err, seal.ErrSealed)
			}
		})
	}
}
