package snapshot

import "sync/atomic"

// HoleProgress counts the holes of one file as passed in step with its data. Counted all at once,
// they would stall the percentage or distort the time left.
type HoleProgress struct {
	spared        *atomic.Int64
	holes, data   int64
	done, counted int64 // of data, and of holes
}

// Counted returns how many bytes of holes have been counted.
func (h *HoleProgress) Counted() int64 { return h.counted }

// NewHoleProgress takes the size of a file and its pieces of data, as offsets and lengths.
func NewHoleProgress(c *Counters, size int64, pairs []int64) HoleProgress {
	data := SumLengths(pairs)
	return HoleProgress{spared: &c.Spared, holes: size - data, data: data}
}

// Advance notes n more bytes of data.
func (h *HoleProgress) Advance(n int) {
	if h.done += int64(n); h.holes > 0 && h.done < h.data {
		h.countUpTo(int64(float64(h.holes) * (float64(h.done) / float64(h.data))))
	}
}

// Finish counts the remaining holes.
func (h *HoleProgress) Finish() { h.countUpTo(h.holes) }

func (h *HoleProgress) countUpTo(n int64) {
	if n = min(n, h.holes); n > h.counted {
		h.spared.Add(n - h.counted)
		h.counted = n
	}
}
