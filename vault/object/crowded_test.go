package object

import (
	"bytes"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/seal"
)

// crowdedReader has room for so many segments, and expects the rows of all files.
func (b *bed) crowdedReader(segments int, files [][]byte) *Reader {
	r := b.reader(func(c *ReaderConfig) { c.CacheSegments, c.Kept = segments, new(keptInMemory) })
	r.guardSmallCache()
	for _, rows := range files {
		for ; len(rows) > 0; rows = rows[rowSize:] {
			r.Expect(seal.ChunkID(rows[:32]))
		}
	}
	return r
}

func checkLittleIsFetchedTwice(t *testing.T, r *Reader, stored int64) {
	t.Helper()
	got := r.cfg.Counters.Fetched.Load()
	t.Logf("%d MiB were fetched for %d", got>>20, stored>>20)
	if got > stored*14/10 {
		t.Error("that is too much")
	}
}

// Four files are read in turns through room for two segments.
func TestCrowdedCacheFetchesLittleTwice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "moves 70 MiB or more")
	const files, size = 4, 32 << 20
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	plains, rests := make([][]byte, files), make([][]byte, files)
	for i := range files {
		plains[i] = noise(size, uint64(i))
		rests[i] = b.store(w, plains[i]).Rows
	}
	b.finish(w)
	r := b.crowdedReader(2, rests)
	for turn, left := 0, files*size; left > 0; turn++ {
		i := turn % files
		if len(rests[i]) == 0 {
			continue
		}
		err := r.Chunks(t.Context(), rests[i][:rowSize], func(_ int, p []byte) error {
			if !bytes.HasPrefix(plains[i], p) {
				t.Fatalf("file %d differs", i)
			}
			plains[i], left = plains[i][len(p):], left-len(p)
			return nil
		})
		if rests[i] = rests[i][rowSize:]; err != nil {
			t.Fatal(err)
		}
	}
	checkLittleIsFetchedTwice(t, r, files*size)
}

// The last file repeats the first, so the first segment stays in use for a while after the second has begun.
// The directories are read in between, and their segment is not a short one.
func TestSmallFilesReturnToWholeSegments(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "moves 70 MiB or more")
	const count, size, perFolder = 2000, 32 << 10, 50
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	var files [][]byte
	for i := range count {
		files = append(files, b.store(w, noise(size, uint64(i))).Rows)
	}
	var folders []seal.ChunkID
	for i := range count/perFolder + 1 {
		id, err := w.Tree(t.Context(), noise(size, uint64(count+i)))
		if err != nil {
			t.Fatal(err)
		}
		folders = append(folders, id)
	}
	b.finish(w)
	files = append(files, files[0])
	r := b.crowdedReader(1, files)
	for i, rows := range files {
		if _, err := r.Tree(t.Context(), folders[i/perFolder]); err != nil {
			t.Fatal(err)
		}
		if err := r.Chunks(t.Context(), rows, func(int, []byte) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	checkLittleIsFetchedTwice(t, r, count*size)
}
