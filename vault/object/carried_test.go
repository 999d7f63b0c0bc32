package object

import (
	"bytes"
	"slices"
	"testing"

	"holdfast/chunker"
	"holdfast/erasure"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/seal"
	"holdfast/vault/index"
)

// A file that is carried with its frame is stored as if it had been compressed again.
func TestFramedFilesEqualPlainOnes(t *testing.T) {
	from, to := newBed(t, erasure.Code{K: 2, N: 4}, 0), newBed(t, erasure.Code{K: 2, N: 4}, 0)
	files := [][]byte{compressible(5000, 1), compressible(chunker.MinSize-1, 2), compressible(chunker.MinSize, 3), noise(5000, 4), {5}}
	const framed = 2 // the first ones
	var originals, copies []Content
	w := from.writer()
	for _, data := range files {
		originals = append(originals, from.store(w, data))
	}
	want := from.finish(w).Stats
	r, w := from.reader(), to.writer()
	for i, original := range originals {
		err := r.FramedChunk(t.Context(), original.Rows, func(plain, frame []byte) error {
			if hasFrame := frame != nil; hasFrame != (i < framed) {
				t.Errorf("file %d has a frame: %v", i, hasFrame)
			}
			made, err := w.FramedFile(t.Context(), plain, frame)
			copies = append(copies, made)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		if again := to.store(w, files[i]); again.New != 0 || !bytes.Equal(again.Rows, copies[i].Rows) || copies[i].New != original.New {
			t.Errorf("file %d is %+v, and %+v when it is stored again", i, copies[i], again)
		}
	}
	if got := to.finish(w).Stats; got.Stored != want.Stored || got.Added != want.Added {
		t.Errorf("the copy has stored %+v, and the original %+v", got, want)
	}
	for i, data := range files {
		to.mustLoad(to.reader(), copies[i], data)
	}
}

// The frame of a false place is never given out, even if it decodes to as many bytes.
func TestOnlyAVerifiedFrameIsCarried(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w, data := b.writer(), noise(5000, 1)
	wanted, other := b.store(w, data), b.store(w, compressible(len(data), 2))
	b.finish(w)
	for _, hasTruePlace := range []bool{false, true} {
		r := b.reader(func(c *ReaderConfig) {
			places := c.Places
			c.Places = func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
				wrong, err := places(kind, seal.ChunkID(other.Rows))
				if err != nil || !hasTruePlace {
					return wrong, err
				}
				right, err := places(kind, id)
				return slices.Concat(wrong, right), err
			}
		})
		err := r.FramedChunk(t.Context(), wanted.Rows, func(plain, frame []byte) error {
			if frame != nil || !bytes.Equal(plain, data) {
				t.Errorf("wrong content, or a frame of %d bytes for noise", len(frame))
			}
			return nil
		})
		if hasTruePlace != (err == nil) {
			t.Errorf("there is a true place: %v; the result: %v", hasTruePlace, err)
		}
	}
}

// A commit has every tree object that TreeBeside has named, though its caller has changed the bytes since.
func TestTreesStoredBesideAreInTheCommit(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w, named := b.writer(), map[seal.ChunkID]uint64{}
	for seed := range uint64(50) {
		object := compressible(20_000, seed%40)
		id, err := w.TreeBeside(t.Context(), object)
		if err != nil {
			t.Fatal(err)
		}
		clear(object)
		named[id] = seed % 40
	}
	if done := b.finish(w); len(done.Index.Chunks) != len(named) {
		t.Errorf("%d chunks for %d tree objects", len(done.Index.Chunks), len(named))
	}
	r := b.reader()
	for id, seed := range named {
		if got, err := r.Tree(t.Context(), id); err != nil || !bytes.Equal(got, compressible(20_000, seed)) {
			t.Errorf("tree object %d differs: %v", seed, err)
		}
	}
}

// Tree objects beyond part A go into data segments. If those find no holders, the commit fails.
func TestATreeThatFailsBesideEndsTheCommit(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	b.breakAll(shardrpctest.Full, 0, 1, 2, 3)
	w := b.writer()
	for seed := range uint64(3) {
		if _, err := w.TreeBeside(t.Context(), noise(seal.MaxChunk, seed)); err != nil {
			t.Fatal(err)
		}
	}
	_, err := w.Flush(t.Context())
	wantErr(t, err, ErrFull)
}
