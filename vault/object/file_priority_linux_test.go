package object

import (
	"bytes"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/erasure"
	"holdfast/internal/system/priority"
	"holdfast/seal"
)

func niceOfThread() int {
	raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
	return 20 - raw
}

func TestLargeChunksAreStoredAtLowPriority(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b, want := newBed(t, erasure.Code{K: 2, N: 4}, 0), min(niceOfThread()+10, 19)
		var lowered atomic.Int64
		w := b.writer(func(c *WriterConfig) {
			c.Known = func(seal.Kind, seal.ChunkID) bool {
				if niceOfThread() == want {
					lowered.Add(1)
				}
				return true
			}
		})
		c, err := w.File(priority.WithLow(t.Context()), bytes.NewReader(noise(6<<20, 1)))
		if chunks := len(c.Rows) / rowSize; err != nil || int(lowered.Load()) < chunks-1 { // the last one may be short
			t.Errorf("%d of %d chunks were stored at nice %d: %v", lowered.Load(), chunks, want, err)
		}
	})
}
