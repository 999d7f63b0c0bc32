package snapshot

import "sync/atomic"

// holeProgress counts the holes of one file as passed in step with its data. Counted all at once,
// they would stall the percentage or distort the time left.
type holeProgress struct {
	spared        *atomic.Int64
	holes, data   int64
	done, counted int64 // of data, and of holes
}

// newHoleProgress takes the size of a file and its pieces of data, as offsets and lengths.
func newHoleProgress(c *Counters, size int64, pairs []int64) holeProgress {
	data := sumLengths(pairs)
	return holeProgress{spared: &c.Spared, holes: size - data, data: data}
}

// advance notes n more bytes of data.
func (h *holeProgress) advance(n int) {
	if h.done += int64(n); h.holes > 0 && h.done < h.data {
		h.countUpTo(int64(float64(h.holes) * (float64(h.done) / float64(h.data))))
	}
}

// finish counts the remaining holes.
func (h *holeProgress) finish() { h.countUpTo(h.holes) }

func (h *holeProgress) countUpTo(n int64) {
	if n = min(n, h.holes); n > h.counted {
		h.spared.Add(n - h.counted)
		h.counted = n
	}
}
