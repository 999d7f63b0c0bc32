package friendrpc

import (
	"sync"
	"time"

	"holdfast/p2p/direct"
)

// This file holds the rule of when a connection counts as stalled. Pings and a trickle of bytes do not keep it alive,
// and a request that waits behind others on a slow line does not end it.
//
// SPEC: Progress is a finished request, or 16 KiB of one request's bytes.

// progress is shared by the requests of one connection.
type progress struct {
	mu      sync.Mutex
	last    time.Time
	waiting int // calls that wait for the peer
}

func newProgress() *progress { return &progress{last: time.Now()} }

func (p *progress) note() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = time.Now()
}

// silence returns how long there has been no progress.
func (p *progress) silence() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.last)
}

// await marks a wait for the peer, until done is called. The time in which nothing waits is not the peer's silence.
func (p *progress) await() (done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting++; p.waiting == 1 {
		p.last = time.Now()
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.waiting--
	}
}

func (p *progress) isStalled(limit time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waiting > 0 && time.Since(p.last) >= limit
}

// metered is a stream that notes its progress. One goroutine may read while another writes.
type metered struct {
	direct.Stream
	progress *progress
	read     int // since the last note
}

func (m *metered) Read(p []byte) (int, error) {
	n, err := m.Stream.Read(p)
	if m.read += n; m.read >= pieceSize {
		m.read = 0
		m.progress.note()
	}
	return n, err
}

// Write notes every piece, however short: this side decides how much there is to write.
func (m *metered) Write(p []byte) (written int, _ error) {
	for written < len(p) {
		n, err := m.Stream.Write(p[written:min(len(p), written+2*pieceSize)])
		if written += n; err != nil {
			return written, err
		}
		m.progress.note()
	}
	return written, nil
}
