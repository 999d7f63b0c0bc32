package parity

import (
	"bytes"
	"encoding/hex"
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
)

func TestVector(t *testing.T) {
	const want = "6866707274793100" + "0300000000000000" + "01000000" + "c2412435" + "616263" + "ce1e185b"
	if got := hex.EncodeToString(Make([]byte("abc"), 16)); got != want {
		t.Error(got)
	}
}

// The invariant: one run of at most width bad blocks costs nothing, and damaged parity never changes a good file.
func TestRunOfBadBlocksIsRebuilt(t *testing.T) {
	source := rand.NewChaCha8([32]byte{byte(seeded.Seed(t))})
	random := rand.New(source)
	for range 200 {
		file, width := make([]byte, 1+random.IntN(12*BlockSize)), 1+random.IntN(5)
		source.Read(file)
		p := Make(file, int64(width))
		from := random.IntN(len(file))
		to := min(len(file), from+1+random.IntN(width*BlockSize-from%BlockSize))
		damaged := bytes.Clone(file)
		source.Read(damaged[from:to])
		if to == len(file) && random.IntN(2) == 0 {
			damaged = damaged[:from]
		}
		if !IsIntact(p) || int64(len(p)) > Limit(int64(len(file))) || !bytes.Equal(Mend(damaged, p), file) {
			t.Fatalf("%d bytes, width %d, damaged from %d to %d", len(file), width, from, to)
		}
		at := random.IntN(len(p))
		if p[at] ^= 1 << random.IntN(8); IsIntact(p) || at >= headSize && !bytes.Equal(Mend(file, p), file) {
			t.Fatalf("%d bytes, width %d, parity damaged at %d", len(file), width, at)
		}
	}
}

func FuzzParse(f *testing.F) {
	file := bytes.Repeat([]byte("shard"), 1000)
	f.Add(file[:4200], Make(file, 1))
	f.Add([]byte{}, Make(file[:9], 1))
	f.Fuzz(func(t *testing.T, file, p []byte) {
		if mended := Mend(file, p); len(mended) > len(file)+len(p) {
			t.Errorf("%d bytes from %d and %d", len(mended), len(file), len(p))
		}
	})
}
