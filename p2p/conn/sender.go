package conn

import (
	"io"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// This file holds the rule of how far a stream may write ahead of its connection. The muxer has one queue of 4 MiB
// for all streams, and sends it even after a reset. On a slow line, a short answer would wait in it for half a minute.
//
// SPEC: A stream queues about a quarter of a second of data ahead of the system, and at least 16 KiB.

const (
	// lead is for how long the queued bytes of a stream last.
	lead = 250 * time.Millisecond
	// leastPiece fills one record of TLS, with the muxer's header.
	leastPiece = 16<<10 - muxHeader
	muxHeader  = 12
	// piecesInLead keeps the queue short when many streams write at once.
	piecesInLead = 4
	// emptyAfter is how long a connection writes nothing before the muxer's queue counts as empty.
	emptyAfter = 2 * time.Millisecond
)

// backlog estimates the muxer's queue. Positions count the bytes that the system takes for the connection.
type backlog struct {
	mu      sync.Mutex
	taken   int64
	end     int64     // of what is queued
	recent  float64   // the bytes that were taken in about the last lead
	at      time.Time // to which recent refers
	writing bool
	changed chan struct{} // closed when bytes are taken or a write ends; nil while no stream waits
}

func (b *backlog) beginWrite() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writing = true
}

func (b *backlog) endWrite() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writing = false
	b.wake()
}

func (b *backlog) take(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fade()
	b.taken, b.recent = b.taken+int64(n), b.recent+float64(n)
	b.wake()
}

func (b *backlog) wake() {
	if b.changed != nil {
		close(b.changed)
		b.changed = nil
	}
}

func (b *backlog) fade() {
	now := time.Now()
	b.recent *= math.Exp(-float64(now.Sub(b.at)) / float64(lead))
	b.at = now
}

// outlook is the backlog as a stream finds it.
type outlook struct {
	taken   int64
	piece   int // how much to write next
	writing bool
	changed <-chan struct{} // nil if the stream need not wait
}

// look is for a stream whose last piece ends at a position.
func (b *backlog) look(position int64) outlook {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fade()
	o := outlook{taken: b.taken, piece: max(leastPiece, int(min(b.recent/piecesInLead, math.MaxInt32))), writing: b.writing}
	if frame := MuxFrame - muxHeader; o.piece > frame {
		o.piece -= o.piece % frame
	}
	if min(position, b.end)-b.taken > int64(b.recent) {
		if b.changed == nil {
			b.changed = make(chan struct{})
		}
		o.changed = b.changed
	}
	return o
}

// add enters n bytes that a stream has queued since it has looked, and returns where they end.
func (b *backlog) add(since outlook, n int) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.end = max(b.end, since.taken) + int64(n)
	return b.end
}

// clearIfIdle ends an estimate that is too high. Streams that write at the same moment can cause one.
func (b *backlog) clearIfIdle(since outlook) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.writing && b.taken == since.taken {
		b.end = b.taken
	}
}

// Sender paces the writes of one stream. It only delays them: the stream keeps its own deadlines and errors.
// A nil Sender delays nothing. Its methods may be called while one Write runs.
type Sender struct {
	of       *backlog
	position int64 // where its last piece ends

	window *window // nil unless the connection is a circuit
	share  share
	ping   Ping

	until   atomic.Pointer[time.Time] // when it stops waiting; nil for never
	ended   atomic.Bool
	changed chan struct{}
}

// Sender returns one for a new stream of the connection, or nil for a nil connection.
func (m *Metered) Sender() *Sender {
	if m == nil {
		return nil
	}
	return &Sender{of: &m.backlog, changed: make(chan struct{}, 1)}
}

// CircuitSender is Sender for a stream of a circuit. The circuit's window paces it, since the relay takes all at once.
func (m *Metered) CircuitSender(ping Ping) *Sender {
	if m == nil {
		return nil
	}
	return &Sender{window: &m.window, ping: ping, changed: make(chan struct{}, 1)}
}

// SetDeadline tells of the stream's deadline for writes. Waits use half of the time, so they never cause a timeout.
func (s *Sender) SetDeadline(t time.Time) {
	if s == nil {
		return
	}
	var until *time.Time
	if !t.IsZero() {
		until = new(time.Now().Add(time.Until(t) / 2))
	}
	s.until.Store(until)
	s.wake()
}

// End ends all waits, because the stream has ended.
func (s *Sender) End() {
	if s != nil {
		s.ended.Store(true)
		s.wake()
	}
}

func (s *Sender) wake() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Write writes p to the stream in pieces. Each waits until the one before has nearly left.
func (s *Sender) Write(stream io.Writer, p []byte) (done int, err error) {
	if s == nil {
		return stream.Write(p)
	}
	if s.window != nil {
		return s.writeInWindow(stream, p)
	}
	for done < len(p) && err == nil {
		o := s.of.look(s.position)
		if o.changed != nil && s.wait(o) {
			continue
		}
		var n int
		n, err = stream.Write(p[done : done+min(len(p)-done, o.piece)])
		done, s.position = done+n, s.of.add(o, n)
	}
	return done, err
}

func (s *Sender) writeInWindow(stream io.Writer, p []byte) (done int, err error) {
	for done < len(p) && err == nil {
		room, changed := s.window.room(&s.share)
		if left := s.mayWait(); changed != nil && left > 0 {
			select {
			case <-changed:
			case <-s.changed:
			case <-time.After(left):
			}
			continue
		}
		var n int
		n, err = stream.Write(p[done : done+min(len(p)-done, max(room, leastPiece))])
		done += n
		s.window.add(&s.share, n, s.ping)
	}
	return done, err
}

// mayWait returns for how long the stream may still wait.
func (s *Sender) mayWait() time.Duration {
	if s.ended.Load() {
		return 0
	}
	if until := s.until.Load(); until != nil {
		return time.Until(*until)
	}
	return math.MaxInt64
}

// wait returns when something may have changed. It reports false if the stream may not wait any longer.
func (s *Sender) wait(o outlook) bool {
	left := s.mayWait()
	if left <= 0 {
		return false
	}
	if !o.writing {
		left = min(left, emptyAfter)
	}
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-o.changed:
	case <-s.changed:
	case <-timer.C:
		s.of.clearIfIdle(o)
	}
	return true
}
