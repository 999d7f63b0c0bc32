package drill

import (
	"sync"
	"time"
)

const (
	probeBytes = 64 << 20
	probeTime  = 10 * time.Second
	probePause = 500 * time.Millisecond // without a chunk: the reader is waiting for the network
)

// stopwatch times a sequential read, and ends it after probeBytes or probeTime. A slow link delivers
// nothing for long and then a whole segment, so after probeTime the read goes on until the next pause,
// for at most as long again. Otherwise one chunk would be charged with its segment's time.
type stopwatch struct {
	begun  time.Time
	enough func()

	mu    sync.Mutex
	bytes int64
	spent time.Duration
	limit time.Duration
	pause *time.Timer
}

// lap notes how many bytes have been read in all.
func (w *stopwatch) lap(bytes int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.bytes, w.spent = max(w.bytes, bytes), time.Since(w.begun)
	switch {
	case w.spent < probeTime:
		if bytes >= probeBytes {
			w.enough()
		}
	case w.pause == nil:
		w.pause, w.limit = time.AfterFunc(probePause, w.enough), w.spent+probeTime
	case w.spent >= w.limit:
		w.enough()
	default:
		w.pause.Reset(probePause)
	}
}

// stop returns the last lap.
func (w *stopwatch) stop() (bytes int64, spent time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pause != nil {
		w.pause.Stop()
	}
	return w.bytes, w.spent
}
