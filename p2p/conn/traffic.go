package conn

import (
	"cmp"
	"context"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/time/rate"

	"holdfast/p2p/admit"
)

// Traffic counts the bytes of a host's connections, and keeps them within the limits.
type Traffic struct {
	sent     atomic.Int64
	written  atomic.Int64 // sent, and what may still be in this machine's buffers
	received atomic.Int64
	line     lineSigns
	begun    time.Time
	up, down *rate.Limiter // nil: no limit

	mu    sync.Mutex
	conns map[ends]*Metered // that are open
	lives map[peer.ID]*life // nil without KeepLives

	// Circuits have no ends of their own. Each handshake decodes the remote key anew, so that value's
	// identity names the circuit.
	circuits map[crypto.PubKey]*Metered
}

// ends name a TCP connection.
type ends struct{ local, remote string }

// Piece is how much is moved in a turn where there is a limit.
const Piece = 16 << 10

// unsent is how much of what a connection has taken may still be in this machine's
// buffers. It is not counted as sent.
const unsent = 512 << 10

// drained is how long a connection is idle before its buffers count as empty.
const drained = time.Second

// NewTraffic takes the limits in bytes a second; 0 is no limit.
func NewTraffic(up, down int64) *Traffic {
	limiter := func(bytes int64) *rate.Limiter {
		if bytes <= 0 {
			return nil
		}
		return rate.NewLimiter(rate.Limit(bytes), Piece)
	}
	t := &Traffic{begun: time.Now(), up: limiter(up), down: limiter(down), conns: map[ends]*Metered{}, circuits: map[crypto.PubKey]*Metered{}}
	t.line.heard.Store(t.begun.UnixMilli())
	return t
}

// Over returns the connection of a stream, or nil if it is not known.
func (t *Traffic) Over(c network.Conn) *Metered {
	if admit.IsRelayed(c) {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.circuits[c.RemotePublicKey()]
	}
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

// Sent returns how many bytes must have left this machine.
func (t *Traffic) Sent() int64 { return t.sent.Load() }

// Written is Sent, and what may still be in this machine's buffers.
func (t *Traffic) Written() int64 { return t.written.Load() }

// Received returns how many bytes have come.
func (t *Traffic) Received() int64 { return t.received.Load() }

func since(ms *atomic.Int64) time.Duration { return max(0, time.Since(time.UnixMilli(ms.Load()))) }

// Open returns the number of open connections.
func (t *Traffic) Open() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.conns)
}

// meter puts the counting around a connection.
func (t *Traffic) meter(c net.Conn) *Metered {
	m := &Metered{Conn: c, traffic: t, line: &t.line, near: IsNear(c)}
	m.open, m.shut = context.WithCancel(context.Background())
	m.ends = ends{c.LocalAddr().String(), c.RemoteAddr().String()}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conns[m.ends] = m
	return m
}

// MeterSocket counts and limits a local socket. Its bytes also show that its stream's connection is alive.
func (t *Traffic) MeterSocket(socket net.Conn, c network.Conn) *Metered {
	m := &Metered{Conn: socket, traffic: t, line: &t.line, near: true, life: t.lifeOf(c.RemotePeer()), parent: t.Over(c)}
	m.open, m.shut = context.WithCancel(context.Background())
	return m
}

// Metered is a connection that is counted. Where there is a limit, a write's deadline is
// for each piece of it: the time that it waits for its turn is not the peer's.
type Metered struct {
	net.Conn
	traffic *Traffic
	line    *lineSigns // of the host, also for a circuit
	near    bool       // it stays on this machine
	ends    ends
	parent  *Metered        // the connection of a local socket; may be nil
	life    *life           // of the peer; may be nil
	open    context.Context // until Close: it belongs to the connection, and to no caller
	shut    context.CancelFunc

	taken atomic.Int64 // bytes that the system has taken since the connection was idle
	last  atomic.Int64 // when, as time since traffic.begun
	bulk  atomic.Int64 // the same for a write of at least bulkWrite bytes
	wrote atomic.Int64 // all bytes that the system has taken
	moved atomic.Int64 // these, and those that it has brought
	heard atomic.Int64 // when it has brought bytes last, as lineSigns.heard

	backlog backlog
	window  window // of a circuit

	mu       sync.Mutex
	patience time.Duration // of writes, as the last deadline left it; 0 is for ever
}

// Moved returns how many bytes the connection has sent and received.
func (m *Metered) Moved() int64 { return m.moved.Load() }

// Written returns how many bytes the system has taken for sending.
func (m *Metered) Written() int64 { return m.wrote.Load() }

// Silent returns how long nothing has come over the connection.
func (m *Metered) Silent() time.Duration { return since(&m.heard) }

// bulkWrite is longer than a greeting or an acknowledgement, which also go to a node that takes no data.
const bulkWrite = 8 << 10

// SinceBulk returns how long the system has taken no bulk data for the connection.
func (m *Metered) SinceBulk() time.Duration {
	return time.Since(m.traffic.begun) - time.Duration(m.bulk.Load())
}

func (m *Metered) Close() error {
	m.shut()
	m.traffic.mu.Lock()
	if m.traffic.conns[m.ends] == m {
		delete(m.traffic.conns, m.ends)
	}
	m.traffic.mu.Unlock()
	return m.Conn.Close()
}

func (m *Metered) Read(p []byte) (int, error) {
	limiter := m.traffic.down
	if limiter != nil {
		p = p[:min(len(p), Piece)]
	}
	n, err := m.Conn.Read(p)
	if n > 0 {
		whole, now := cmp.Or(m.parent, m), time.Now().UnixMilli()
		whole.moved.Add(int64(n))
		m.traffic.received.Add(int64(n))
		m.line.hear(n, m.near, now)
		m.life.hear()
		whole.heard.Store(now)
		if limiter != nil && limiter.WaitN(m.open, n) != nil {
			return n, net.ErrClosed
		}
	}
	return n, err
}

func (m *Metered) Write(p []byte) (done int, err error) {
	m.backlog.beginWrite()
	defer m.backlog.endWrite()
	if m.traffic.up == nil {
		return m.write(p)
	}
	for done < len(p) {
		piece := p[done:min(len(p), done+Piece)]
		if m.traffic.up.WaitN(m.open, len(piece)) != nil {
			return done, net.ErrClosed
		}
		if err := m.renew(); err != nil {
			return done, err
		}
		n, err := m.write(piece)
		if done += n; err != nil {
			return done, err
		}
	}
	return done, nil
}

// write hands bytes to the system, and counts them.
func (m *Metered) write(p []byte) (int, error) {
	begun := time.Now()
	n, err := m.Conn.Write(p)
	m.count(n)
	if err == nil && !m.near {
		m.life.waited(n, time.Since(begun))
	}
	return n, err
}

// count adds what must have left the machine: all but the last bytes.
func (m *Metered) count(n int) {
	m.traffic.written.Add(int64(n))
	m.life.send(n)
	m.backlog.take(n)
	cmp.Or(m.parent, m).moved.Add(int64(n))
	cmp.Or(m.parent, m).wrote.Add(int64(n))
	now := int64(time.Since(m.traffic.begun))
	if n >= bulkWrite {
		cmp.Or(m.parent, m).bulk.Store(now)
	}
	if now-m.last.Swap(now) > int64(drained) {
		m.taken.Store(0)
	}
	taken := m.taken.Add(int64(n))
	if left := min(taken-unsent, int64(n)); left > 0 {
		m.traffic.sent.Add(left)
	}
}

// SetDeadline implements net.Conn.
func (m *Metered) SetDeadline(t time.Time) error {
	m.wait(t)
	return m.Conn.SetDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (m *Metered) SetWriteDeadline(t time.Time) error {
	m.wait(t)
	return m.Conn.SetWriteDeadline(t)
}

func (m *Metered) wait(t time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.patience = 0; !t.IsZero() {
		m.patience = max(time.Until(t), 1)
	}
}

// renew begins the deadline of a piece.
func (m *Metered) renew() error {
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
