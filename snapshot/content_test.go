package snapshot

import "testing"

func TestExtents(t *testing.T) {
	rng := newRandom(t)
	for range 12 {
		var e Extents
		covered := map[int64]bool{}
		at := int64(0)
		pieces := rng.IntN(4 * maxExtents)
		for range pieces {
			at += 1 + rng.Int64N(1<<16)
			length := 1 + rng.Int64N(100)
			e.Add(at, length)
			covered[at], covered[at+length-1] = true, true
			at += length
		}
		n := Node{Name: []byte("x"), Type: File, Size: at, Extents: e.pairs}
		data, err := n.dataSize()
		if err != nil {
			t.Fatal(err)
		}
		if pieces > 0 && (data < int64(pieces) || len(e.pairs) > 2*maxExtents) {
			t.Fatalf("%d pieces became %d of %d bytes", pieces, len(e.pairs)/2, data)
		}
		for off := range covered {
			if !inside(e.pairs, off) {
				t.Fatalf("byte %d is data and was taken for a hole", off)
			}
		}
	}
}

func inside(pairs []int64, off int64) bool {
	for i := 0; i < len(pairs); i += 2 {
		if off >= pairs[i] && off < pairs[i]+pairs[i+1] {
			return true
		}
	}
	return false
}

func TestCut(t *testing.T) {
	pairs := []int64{10, 5, 20, 5, 40, 1}
	for _, c := range []struct {
		n, end, pieces int64
	}{{0, 0, 0}, {1, 11, 1}, {5, 15, 1}, {6, 21, 2}, {10, 25, 2}, {11, 41, 3}, {99, 41, 3}} {
		kept, end := CutExtents(pairs, c.n)
		if end != c.end || int64(len(kept)) != 2*c.pieces {
			t.Errorf("cut at %d: %v, end %d", c.n, kept, end)
		}
	}
}
