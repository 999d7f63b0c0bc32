package conn

import (
	"math"
	"sync"
	"time"
)

// This file holds the rule of how far a circuit may write ahead of its other end. A relay takes a megabyte at once,
// however thin its own line is. Short requests would wait behind that unseen, and their node would look gone.
//
// SPEC: A circuit keeps about a second of data at its relay, and at least 64 KiB may be on the way.

const (
	leastWindow = 64 << 10
	mostWindow  = 32 << 20
	// relayQueue is how much longer than usual a ping may take before the window shrinks.
	relayQueue = time.Second
)

// Ping sends a ping behind what was written so far, and does not wait. It calls ended once, with 0 if no answer came.
type Ping func(ended func(trip time.Duration))

// window limits the bytes of a circuit that no ping has confirmed. The zero value is ready.
type window struct {
	mu        sync.Mutex
	sent      int64
	confirmed int64
	size      int64         // see limit
	usual     time.Duration // of a ping that waits behind few bytes of this circuit
	wasFull   bool          // since the last answer
	isPinging bool
	changed   chan struct{} // closed by the next answer; nil while no stream waits
}

func (w *window) limit() int64 { return max(w.size, leastWindow) }

// share is one stream's part in a window.
type share struct {
	end         int64 // of its last piece
	unconfirmed int64
}

// room returns how many bytes a stream may write now, or else a channel to wait for. A short message never waits.
func (w *window) room(own *share) (int, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if own.end <= w.confirmed {
		own.unconfirmed = 0
	}
	free := w.limit() - (w.sent - w.confirmed)
	if free > 0 || own.unconfirmed < leastPiece {
		return int(max(free, leastPiece)), nil
	}
	if w.changed == nil {
		w.changed = make(chan struct{})
	}
	w.wasFull = true
	return 0, w.changed
}

// add enters bytes that a stream has written.
func (w *window) add(own *share, n int, ping Ping) {
	w.mu.Lock()
	w.sent += int64(n)
	own.end = w.sent
	own.unconfirmed += int64(n)
	w.mu.Unlock()
	w.confirm(ping)
}

// confirm keeps one ping on its way while many bytes are unconfirmed.
func (w *window) confirm(ping Ping) {
	w.mu.Lock()
	upTo := w.sent
	isDue := !w.isPinging && upTo-w.confirmed >= leastWindow/2
	w.isPinging = w.isPinging || isDue
	w.mu.Unlock()
	if isDue {
		ping(func(trip time.Duration) {
			w.answered(upTo, trip)
			w.confirm(ping)
		})
	}
}

// answered takes in the end of a ping. One without an answer confirms too: the streams have their own deadlines.
func (w *window) answered(upTo int64, trip time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if trip > 0 {
		w.resize(trip)
	}
	w.confirmed = upTo
	w.isPinging = false
	w.wasFull = false
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}

// resize is for a caller that holds the lock.
func (w *window) resize(trip time.Duration) {
	// What the least window leaves of a round trip is the line's own, or caused by other traffic.
	if w.limit() == leastWindow || trip < w.usual {
		w.usual = trip
	}
	allowed := w.usual + w.usual/2 + relayQueue // a queue that others fill is not equally long all the time
	// The root damps it, because a ping shows the window from before the last change.
	factor := min(2, math.Sqrt(float64(allowed)/float64(trip)))
	if factor < 1 || w.wasFull {
		w.size = min(int64(float64(w.limit())*factor), mostWindow)
	}
}
