package rpc

import (
	"errors"
	"math"
	"net"
	"sync/atomic"
	"time"

	"holdfast/internal/pace"
)

// Conveyor is a stream that knows how much its connection has moved, for all streams
// together. Who asks renews a deadline when that is a stride since it was set: on a small
// line what was written is long on its way, and the peer's word that it has read some of it
// comes after MiB.
type Conveyor interface{ Moved() int64 }

// inTransit is how many strides may be on their way when the peer's window is full: 4 MiB.
const inTransit = 16

// moves tells whether a connection makes progress for a stream that does not show it. A
// nil one sees none. It is safe for concurrent use.
type moves struct {
	over   Conveyor
	stride int64
	then   atomic.Int64 // what had moved when the deadline was set
	left   atomic.Int64 // how often the deadline may still be renewed
}

func newMoves(s Stream, l Limits) *moves {
	if c, ok := s.(Conveyor); ok {
		return &moves{over: c, stride: int64(l.Stride)}
	}
	return nil
}

// begin is called with each deadline that is set, and says how often it may be renewed.
func (m *moves) begin(renewals int64) {
	if m != nil {
		m.then.Store(m.over.Moved())
		m.left.Store(renewals)
	}
}

// renew reports whether err is a deadline that has passed while the connection has moved a
// stride.
func (m *moves) renew(err error) bool {
	var slow net.Error
	if m == nil || !errors.As(err, &slow) || !slow.Timeout() {
		return false
	}
	now := m.over.Moved()
	return now-m.then.Swap(now) >= m.stride && m.left.Add(-1) >= 0
}

// pacedReader reads from a stream under a deadline that is renewed only when a
// whole stride has come.
type pacedReader struct {
	stream Stream
	limits Limits
	left   int // bytes to the end of the stride
	moves  *moves

	progress *atomic.Int64 // counts the reads that brought bytes; may be nil
}

// allow gives the peer d for the next stride; every later one gets Progress. Zero
// means no deadline for the next stride.
func (r *pacedReader) allow(d time.Duration) {
	r.left = r.limits.Stride
	r.moves.begin(inTransit)
	_ = r.stream.SetReadDeadline(after(d)) // a stream that is gone says so when it is read
}

// allowNoMore gives the peer d for everything that still comes.
func (r *pacedReader) allowNoMore(d time.Duration) {
	r.allow(d)
	r.left = math.MaxInt
}

func (r *pacedReader) Read(p []byte) (int, error) {
	n, err := r.stream.Read(p)
	for n == 0 && r.moves.renew(err) {
		_ = r.stream.SetReadDeadline(after(r.limits.Progress))
		n, err = r.stream.Read(p)
	}
	if n > 0 && r.progress != nil {
		r.progress.Add(1)
	}
	if r.left -= n; r.left <= 0 {
		r.allow(r.limits.Progress)
	}
	return n, err
}

// pacedWriter writes to a stream in strides, each with a deadline of its own.
type pacedWriter struct {
	stream  Stream
	limits  Limits
	left    int
	written bool // a byte may have gone out since the flag was cleared
	moves   *moves

	progress *atomic.Int64 // counts whole strides; may be nil
	meter    *pace.Meter   // of the present request; may be nil
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	done := 0
	for done < len(p) {
		if w.left <= 0 {
			w.left = w.limits.Stride
			w.moves.begin(inTransit)
			_ = w.stream.SetWriteDeadline(after(w.limits.Progress))
		}
		w.written = true
		n, err := w.stream.Write(p[done:min(len(p), done+w.left)])
		done += n
		w.meter.Sent(n)
		if w.left -= n; w.left <= 0 && w.progress != nil {
			w.progress.Add(1)
		}
		if w.moves.renew(err) {
			_ = w.stream.SetWriteDeadline(after(w.limits.Progress))
			continue
		}
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

// begin starts a stride: a message that begins now owes nothing to the one before.
func (w *pacedWriter) begin() { w.left, w.written = 0, false }

func after(d time.Duration) time.Time {
	if d == 0 {
		return time.Time{}
	}
	return time.Now().Add(d)
}
