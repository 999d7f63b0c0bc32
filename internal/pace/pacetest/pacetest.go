// Package pacetest puts holders behind lines with a rate, for tests under testing/synctest. Transfers share
// their lines, keep to the protocol's deadline, and report progress as real streams do.
package pacetest

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// Mbit is a megabit a second, in bytes a second.
const Mbit = 125_000

const (
	piece    = 16 << 10
	window   = 1 << 20   // that a stream takes at once
	socket   = 128 << 10 // of that, the system takes at once
	stride   = 256 << 10
	deadline = time.Minute // for each stride
)

// Line is one direction of a machine's line. It is safe for concurrent use.
type Line struct {
	Rate    int64 // bytes a second
	Carried atomic.Int64

	mu   sync.Mutex
	free time.Time
}

// book returns when n more bytes have passed.
func (l *Line) book(n int64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.free = time.Now().Add(max(time.Until(l.free), 0) + time.Duration(n)*time.Second/time.Duration(l.Rate))
	l.Carried.Add(n)
	return time.Until(l.free)
}

// Link is the connection to one node. It is safe for concurrent use.
type Link struct {
	Lines []*Line // that its bytes pass, in either direction
	Near  bool
	// HangsAt, if it is positive, is after how many bytes each transfer stops.
	HangsAt int64

	Begun, Ended atomic.Int64 // transfers; those that their caller has ended
	sent, heard  atomic.Int64 // when, in Unix nanoseconds
	moved        atomic.Int64
	written      atomic.Int64
}

// stream is a transfer's stream, as far as a meter looks at it.
type stream struct {
	io.Writer
	link *Link
}

func (s stream) IsNear() bool { return s.link.Near }

func (s stream) Moved() int64 { return s.link.moved.Load() }

func (s stream) Written() int64 { return s.link.written.Load() }

func (s stream) Idle() (sending, receiving time.Duration) {
	return time.Since(time.Unix(0, s.link.sent.Load())), time.Since(time.Unix(0, s.link.heard.Load()))
}

// Download brings n bytes from the node.
func (l *Link) Download(ctx context.Context, n int64) error {
	meter := pace.Of(ctx)
	meter.Open(stream{link: l})
	return l.carry(ctx, n, func(_, some int64) {
		l.heard.Store(time.Now().UnixNano())
		meter.Received(int(some))
	})
}

// Upload brings n bytes to the node. Buffers take the first of them at once, and the last leave unseen.
func (l *Link) Upload(ctx context.Context, n int64) error {
	meter := pace.Of(ctx)
	meter.Open(stream{link: l})
	meter.Sent(int(min(n, window)))
	return l.carry(ctx, n, func(before, some int64) {
		l.written.Add(some)
		meter.Sent(int(max(min(some, n-window-before), 0)))
		if before+socket < n {
			l.sent.Store(time.Now().UnixNano())
		}
	})
}

func (l *Link) carry(ctx context.Context, n int64, passed func(before, some int64)) error {
	l.Begun.Add(1)
	var due time.Time
	for at := int64(0); at < n; at += piece {
		if at%stride == 0 {
			due = time.Now().Add(deadline)
		}
		some := min(piece, n-at)
		wait := 2 * deadline
		if l.HangsAt <= 0 || at+some <= l.HangsAt {
			wait = l.book(some)
		}
		select {
		case <-ctx.Done():
			l.Ended.Add(1)
			return context.Cause(ctx)
		case <-time.After(min(wait, time.Until(due))):
		}
		if !time.Now().Before(due) {
			return rpc.ErrTimeout
		}
		l.moved.Add(some)
		passed(at, some)
	}
	return nil
}

func (l *Link) book(n int64) (wait time.Duration) {
	for _, line := range l.Lines {
		wait = max(wait, line.book(n))
	}
	return wait
}

// Holder is a holder behind a link. The inner one reports to no meter.
type Holder struct {
	shardrpc.Holder
	Link *Link
}

// unmetered hides the meter of a context.
type unmetered struct{ context.Context }

func (u unmetered) Value(key any) any {
	value := u.Context.Value(key)
	if _, isMeter := value.(*pace.Meter); isMeter {
		return nil
	}
	return value
}

// Put implements shardrpc.Holder.
func (h Holder) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	if err := h.Link.Upload(ctx, int64(len(row))); err != nil {
		return err
	}
	return h.Holder.Put(unmetered{ctx}, nonce, index, descriptor, row)
}

// Get implements shardrpc.Holder.
func (h Holder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	if err := h.Link.Download(ctx, size); err != nil {
		return nil, err
	}
	return h.Holder.Get(unmetered{ctx}, ref, want, size, dst)
}

// Range implements shardrpc.Holder.
func (h Holder) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	if err := h.Link.Download(ctx, n); err != nil {
		return nil, err
	}
	return h.Holder.Range(unmetered{ctx}, ref, want, size, off, n, dst)
}
