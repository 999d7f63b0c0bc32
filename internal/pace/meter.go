package pace

import (
	"context"
	"io"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// forever is the time that a transfer without progress still needs.
	forever = time.Duration(math.MaxInt64)
	// recent is the least span over which a rate is taken, once a transfer is that old.
	recent = 3 * time.Second
)

// Connection is a stream that knows the connection below it. Streams share that, so one of them can stand
// still for seconds on a slow line while its node is sending or receiving all the time.
type Connection interface {
	// IsNear reports whether the node runs on this machine.
	IsNear() bool
	// Idle returns how long the system has taken no bulk data for the node, and how long nothing has come from it.
	Idle() (sending, receiving time.Duration)
	// Moved returns how many bytes the connection has sent and received.
	Moved() int64
	// Written returns how many of these the system has taken for sending.
	Written() int64
}

// Meter is the progress of one transfer. A nil Meter takes reports, and shows no progress.
// It is safe for concurrent use.
type Meter struct {
	size   int64
	upload bool
	line   atomic.Pointer[Trips] // see Trips.Heed

	mu          sync.Mutex
	begun, last time.Time // last is when bytes have moved; begun if none have
	opened      time.Time // when it has got its stream; zero before
	bytes       int64
	older, old  sample // the rate goes by the older one
	conn        Connection
	moved       int64 // what conn had moved when the stream was opened
	written     int64 // what had been written to it at last, or then
	far         bool  // it goes over the network, and its node is not known to be on this machine
	paused      bool
	queue       *queue    // in which it waits; may be nil
	admitted    time.Time // when it has left one
}

// queue is what a download knows of its node while it waits for a stream.
type queue struct {
	served func() int64
	seen   int64
	heard  time.Time // when served was last found to grow
}

func (q *queue) lastHeard() time.Time {
	if now := q.served(); now != q.seen {
		q.seen, q.heard = now, time.Now()
	}
	return q.heard
}

type sample struct {
	at    time.Time
	bytes int64
}

type meterKey struct{}

// StartDownload begins to measure an answer of size bytes, which must be asked for with the returned context.
func StartDownload(ctx context.Context, size int64) (context.Context, *Meter) {
	return start(ctx, &Meter{size: size})
}

// StartUpload is StartDownload for a request of size bytes.
func StartUpload(ctx context.Context, size int64) (context.Context, *Meter) {
	return start(ctx, &Meter{size: size, upload: true})
}

func start(ctx context.Context, m *Meter) (context.Context, *Meter) {
	m.Restart()
	return context.WithValue(ctx, meterKey{}, m), m
}

// Of returns the meter of a context, or nil.
func Of(ctx context.Context) *Meter {
	m, _ := ctx.Value(meterKey{}).(*Meter)
	return m
}

// Dial reports that the transfer goes over the network. Its node counts as far until Open knows better.
func (m *Meter) Dial() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.far = true
}

// Queue reports that a download waits for a stream behind other requests to its node. Served grows whenever the node
// answers those. If it has, the download's time starts anew with leave.
//
// SPEC: A download that waits for a stream is silent only if its holder answers no other request either.
func (m *Meter) Queue(served func() int64) (leave func()) {
	if m == nil || m.upload {
		return func() {}
	}
	before := served()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.queue = &queue{served: served, seen: before}
	return func() {
		if served() != before {
			m.Restart()
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.queue, m.admitted = nil, time.Now()
	}
}

// Open reports that the transfer begins, or begins again, on a stream. That may be a Connection.
func (m *Meter) Open(stream io.Writer) {
	if m == nil {
		return
	}
	conn, known := stream.(Connection)
	near := known && conn.IsNear()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.conn, m.far, m.bytes, m.opened = conn, !near, 0, time.Now()
	m.older, m.old = sample{at: m.begun}, sample{at: m.begun}
	m.written = m.connWritten()
	if known {
		m.moved = conn.Moved()
	}
}

// connWritten is for a caller that holds the lock.
func (m *Meter) connWritten() int64 {
	if m.conn == nil {
		return 0
	}
	return m.conn.Written()
}

// Sent reports that the stream has taken n more bytes. They may still be in this machine's buffers.
func (m *Meter) Sent(n int) {
	if m != nil && m.upload {
		m.add(n)
	}
}

// Received reports that n more bytes of the answer's payload have come.
func (m *Meter) Received(n int) {
	if m != nil && !m.upload {
		m.add(n)
	}
}

func (m *Meter) add(n int) {
	if n == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bytes += int64(n)
	if m.upload && m.bytes <= window { // a stream takes these from a node that hangs too, also after each new try
		return
	}
	m.last, m.written = time.Now(), m.connWritten()
	if m.last.Sub(m.old.at) >= recent {
		m.older, m.old = m.old, sample{m.last, m.bytes}
	}
}

// Reader returns a reader that reports what is read from r.
func (m *Meter) Reader(r io.Reader) io.Reader {
	if m == nil {
		return r
	}
	return reader{r, m}
}

type reader struct {
	from  io.Reader
	meter *Meter
}

func (r reader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.meter.Received(n)
	return n, err
}

// Pause reports that the transfer waits for a limit of this machine, which says nothing of its node.
// Its time starts anew with resume.
func (m *Meter) Pause() (resume func()) {
	if m == nil {
		return func() {}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.paused = true
	return m.Restart
}

// Restart lets the transfer's time start now.
func (m *Meter) Restart() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.begun, m.last, m.written, m.paused = now, now, m.connWritten(), false
	m.older, m.old = sample{now, m.bytes}, sample{now, m.bytes}
}

// Age returns how long the transfer has been under way.
func (m *Meter) Age() time.Duration { return m.read().age }

// Bytes returns how many bytes were reported.
func (m *Meter) Bytes() int64 { return m.read().bytes }

// IsSilent reports whether nothing has come from the node of a download for three seconds.
func (m *Meter) IsSilent() bool {
	r := m.read()
	return r.isSilent() && !r.paused
}

// IsFar reports whether the transfer counts as one with another machine.
func (m *Meter) IsFar() bool { return m.read().far }

// Rate returns how many bytes a second have come lately; 0 if the node has fallen silent. It is infinite for a download
// that has just left this machine's queue, since its node has had no time to be slow.
func (m *Meter) Rate() float64 {
	r := m.read()
	switch {
	case r.justAdmitted:
		return math.Inf(1)
	case r.isSilent():
		return 0
	}
	return r.rate
}

// reading is a meter at one moment.
type reading struct {
	size, bytes        int64
	age, idle          time.Duration // since it began, and since its own bytes moved
	sending, receiving time.Duration // how long its connection has been idle; at most idle
	rate               float64       // bytes a second
	moved              int64         // by its connection since its stream was opened
	written            int64         // to its connection while it was idle
	opened             time.Time
	far, paused        bool
	justAdmitted       bool
}

func (m *Meter) read() reading {
	if m == nil {
		return reading{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	r := reading{size: m.size, bytes: m.bytes, age: now.Sub(m.begun), idle: now.Sub(m.last), far: m.far, paused: m.paused, opened: m.opened}
	r.rate = float64(m.bytes-m.older.bytes) / max(now.Sub(m.older.at), time.Microsecond).Seconds()
	r.sending, r.receiving = r.idle, r.idle
	if m.conn != nil {
		sending, receiving := m.conn.Idle()
		r.sending, r.receiving = min(r.idle, sending), min(r.idle, receiving)
		r.moved = m.conn.Moved() - m.moved
	}
	if m.queue != nil {
		r.receiving = min(r.receiving, time.Since(m.queue.lastHeard()))
	}
	r.written, r.justAdmitted = m.connWritten()-m.written, now.Sub(m.admitted) < trialTime
	return r
}

// isSilent reports whether nothing has come from the node of a download for as long as a trial lasts.
func (r reading) isSilent() bool { return r.receiving >= trialTime }

// left returns how long a download still needs. One that has paused is expected to pause as long again.
func (r reading) left() time.Duration {
	if r.isSilent() {
		return forever
	}
	return max(timeFor(max(r.size-r.bytes, 0), r.rate), r.idle)
}

// timeFor returns how long some bytes take at a rate in bytes a second.
func timeFor(bytes int64, rate float64) time.Duration {
	if float64(bytes) >= rate*(forever/2).Seconds() {
		return forever
	}
	return time.Duration(float64(bytes) / rate * float64(time.Second))
}
