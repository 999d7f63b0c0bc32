package object

import (
	"bytes"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/seal"
)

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
	var count Counters
	r := b.reader(func(c *ReaderConfig) { c.CacheSegments, c.Counters = 2, &count })
	r.cache.wanted = r.plan.expects
	for _, rows := range rests {
		for ; len(rows) > 0; rows = rows[rowSize:] {
			r.Expect(seal.ChunkID(rows[:32]))
		}
	}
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
	got := count.Fetched.Load()
	if t.Logf("%d MiB fetched", got>>20); got > files*size*14/10 {
		t.Errorf("%d MiB were fetched for %d", got>>20, files*size>>20)
	}
}
