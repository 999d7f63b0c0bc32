package p2p

import (
	"context"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/time/rate"
)

// Rates are what all connections of a host together may move in a second, in bytes; 0 is
// no limit.
type Rates struct{ Up, Down int64 }

// LeastRate is the smallest limit that leaves a transfer enough for its deadlines.
const LeastRate = 32 << 10

// traffic counts the bytes of a host's connections, and keeps them within the limits.
type traffic struct {
	sent     atomic.Int64
	written  atomic.Int64 // sent, and what may still be in this machine's buffers
	received atomic.Int64
	heard    atomic.Int64 // when bytes came last, in ms of the wall clock: a machine that sleeps hears nothing
	begun    time.Time
	up, down *rate.Limiter // nil: no limit

	mu    sync.Mutex
	conns map[ends]*metered // that are open
}

// ends name a connection.
type ends struct{ local, remote string }

// trafficPiece is how much is moved in a turn where there is a limit.
const trafficPiece = 16 << 10

// unsent is how much of what a connection has taken may still be in this machine's
// buffers. It is not counted as sent.
const unsent = 512 << 10

// drained is how long a connection is idle before its buffers count as empty.
const drained = time.Second

func newTraffic(r Rates) *traffic {
	limiter := func(bytes int64) *rate.Limiter {
		if bytes <= 0 {
			return nil
		}
		return rate.NewLimiter(rate.Limit(bytes), trafficPiece)
	}
	t := &traffic{begun: time.Now(), up: limiter(r.Up), down: limiter(r.Down), conns: map[ends]*metered{}}
	t.heard.Store(t.begun.UnixMilli())
	return t
}

// over returns the connection of a stream, or nil if it is not known.
func (t *traffic) over(c network.Conn) *metered {
	local, err := manet.ToNetAddr(c.LocalMultiaddr())
	if err != nil {
		return nil
	}
	remote, err := manet.ToNetAddr(c.RemoteMultiaddr())
	if err != nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conns[ends{local.String(), remote.String()}]
}

func (t *traffic) hear(n int) {
	t.received.Add(int64(n))
	t.heard.Store(time.Now().UnixMilli())
}

// silent is how long nothing has come from any node.
func (t *traffic) silent() time.Duration { return max(0, time.Since(time.UnixMilli(t.heard.Load()))) }

// meter puts the counting around a connection.
func (t *traffic) meter(c net.Conn) net.Conn {
	m := &metered{Conn: c, traffic: t}
	m.open, m.shut = context.WithCancel(context.Background())
	m.ends = ends{c.LocalAddr().String(), c.RemoteAddr().String()}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conns[m.ends] = m
	return m
}

// metered is a connection that is counted. Where there is a limit, a write's deadline is
// for each piece of it: the time that it waits for its turn is not the peer's.
type metered struct {
	net.Conn
	traffic *traffic
	ends    ends
	open    context.Context // until Close: it belongs to the connection, and to no caller
	shut    context.CancelFunc

	taken atomic.Int64 // bytes that the system has taken since the connection was idle
	last  atomic.Int64 // when, as time since traffic.begun
	moved atomic.Int64 // these, and those that it has brought
	heard atomic.Int64 // when it has brought bytes last, as traffic.heard

	mu       sync.Mutex
	patience time.Duration // of writes, as the last deadline left it; 0 is for ever
}

func (m *metered) Close() error {
	m.shut()
	m.traffic.mu.Lock()
	if m.traffic.conns[m.ends] == m {
		delete(m.traffic.conns, m.ends)
	}
	m.traffic.mu.Unlock()
	return m.Conn.Close()
}

func (m *metered) Read(p []byte) (int, error) {
	limiter := m.traffic.down
	if limiter != nil {
		p = p[:min(len(p), trafficPiece)]
	}
	n, err := m.Conn.Read(p)
	if n > 0 {
		m.moved.Add(int64(n))
		m.traffic.hear(n)
		m.heard.Store(m.traffic.heard.Load())
		if limiter != nil && limiter.WaitN(m.open, n) != nil {
			return n, net.ErrClosed
		}
	}
	return n, err
}

func (m *metered) Write(p []byte) (done int, err error) {
	if m.traffic.up == nil {
		n, err := m.Conn.Write(p)
		m.count(n)
		return n, err
	}
	for done < len(p) {
		piece := p[done:min(len(p), done+trafficPiece)]
		if m.traffic.up.WaitN(m.open, len(piece)) != nil {
			return done, net.ErrClosed
		}
		if err := m.renew(); err != nil {
			return done, err
		}
		n, err := m.Conn.Write(piece)
		m.count(n)
		if done += n; err != nil {
			return done, err
		}
	}
	return done, nil
}

// count adds what must have left the machine: all but the last bytes.
func (m *metered) count(n int) {
	m.traffic.written.Add(int64(n))
	m.moved.Add(int64(n))
	now := int64(time.Since(m.traffic.begun))
	if now-m.last.Swap(now) > int64(drained) {
		m.taken.Store(0)
	}
	taken := m.taken.Add(int64(n))
	if left := min(taken-unsent, int64(n)); left > 0 {
		m.traffic.sent.Add(left)
	}
}

// SetDeadline implements net.Conn.
func (m *metered) SetDeadline(t time.Time) error {
	m.wait(t)
	return m.Conn.SetDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (m *metered) SetWriteDeadline(t time.Time) error {
	m.wait(t)
	return m.Conn.SetWriteDeadline(t)
}

func (m *metered) wait(t time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.patience = 0; !t.IsZero() {
		m.patience = max(time.Until(t), 1)
	}
}

// renew begins the deadline of a piece.
func (m *metered) renew() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch m.patience {
	case 0:
		return nil
	case 1:
		return os.ErrDeadlineExceeded
	}
	return m.Conn.SetWriteDeadline(time.Now().Add(m.patience))
}
