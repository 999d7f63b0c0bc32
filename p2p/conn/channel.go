package conn

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
)

// MuxFrame is the longest frame of the muxer, its header included: whole records of
// TLS, four of them. A connection queues up to 64 frames, so longer ones, which are
// hardly cheaper, would cost memory where the network is slow.
const MuxFrame = 64 << 10

// Secure returns the security transport of a host. All its connections count toward traffic.
func Secure(h *Handshake, traffic *Traffic) sec.SecureTransport { return &tlsChannel{h, traffic} }

// tlsChannel is TLS over connections that move many records with one call
// of the operating system. crypto/tls makes a call for each record of 16 KiB, and
// these calls are most of what a channel costs. On the wire nothing differs.
type tlsChannel struct {
	*Handshake
	traffic *Traffic
}

// SecureInbound implements sec.SecureTransport.
func (t *tlsChannel) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return t.open(ctx, c, p, t.Handshake.SecureInbound)
}

// SecureOutbound implements sec.SecureTransport.
func (t *tlsChannel) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return t.open(ctx, c, p, t.Handshake.SecureOutbound)
}

func (t *tlsChannel) open(ctx context.Context, c net.Conn, p peer.ID, shake func(context.Context, net.Conn, peer.ID) (sec.SecureConn, error)) (sec.SecureConn, error) {
	metered, relayed := meterCircuit(c)
	if !relayed {
		metered = t.traffic.meter(c)
	}
	metered.life, metered.line = t.traffic.lifeOf(p), &t.traffic.line
	below := &batched{Conn: metered}
	s, err := shake(ctx, below, p)
	if err != nil {
		_ = below.Close()
		return nil, err
	}
	if p == "" { // no other goroutine has the connection yet
		metered.life = t.traffic.lifeOf(s.RemotePeer())
	}
	t.traffic.line.meet(s.RemotePeer(), metered.near)
	if relayed {
		t.traffic.addCircuit(s.RemotePublicKey(), metered)
	}
	return &tlsConn{SecureConn: s, below: below}, nil
}

// tlsConn sends all records of one Write together.
type tlsConn struct {
	sec.SecureConn
	below *batched

	writes atomic.Int32 // that are under way
	closed atomic.Bool
}

// Close interrupts a write, as crypto/tls does. That cannot see a batch which waits for a full line,
// and would queue its last record behind it.
func (c *tlsConn) Close() error {
	c.closed.Store(true)
	if c.writes.Load() > 0 {
		return c.below.Close()
	}
	return c.SecureConn.Close()
}

func (c *tlsConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	defer c.writes.Add(-1)
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	c.below.hold()
	n, err := c.SecureConn.Write(p)
	if sent := c.below.release(); err == nil && sent != nil {
		return 0, sent
	}
	return n, err
}

// batchSize is how much of what is written is collected, and how much is read ahead,
// at most: more than a frame of the muxer with its records' overhead.
const batchSize = 2 * MuxFrame

var batches = sync.Pool{New: func() any { return new([batchSize]byte) }}

// batched is a connection that collects what is written while it is held, and reads
// ahead while bytes come faster than they are asked for. Its buffers come from a
// pool and go back when they are empty: a connection that is idle has none.
type batched struct {
	net.Conn

	writing sync.Mutex
	held    bool
	out     *[batchSize]byte
	n       int   // bytes in out
	failed  error // of a write: what was lost cannot be made up for

	in     *[batchSize]byte // one reader at a time uses these
	lo, hi int
	behind bool // the last read left bytes behind, or may have
}

// hold makes writes wait for release, as far as there is room.
func (b *batched) hold() {
	b.writing.Lock()
	defer b.writing.Unlock()
	b.held = true
}

// release writes what was collected.
func (b *batched) release() error {
	b.writing.Lock()
	defer b.writing.Unlock()
	b.held = false
	b.flush()
	return b.failed
}

func (b *batched) flush() {
	if b.out == nil {
		return
	}
	if b.failed == nil {
		_, b.failed = b.Conn.Write(b.out[:b.n])
	}
	batches.Put(b.out)
	b.out, b.n = nil, 0
}

// Write implements net.Conn.
func (b *batched) Write(p []byte) (int, error) {
	b.writing.Lock()
	defer b.writing.Unlock()
	if b.n+len(p) > batchSize {
		b.flush()
	}
	if b.failed != nil {
		return 0, b.failed
	}
	if !b.held || len(p) > batchSize {
		n, err := b.Conn.Write(p)
		b.failed = err
		return n, err
	}
	if b.out == nil {
		b.out = batches.Get().(*[batchSize]byte)
	}
	b.n += copy(b.out[b.n:], p)
	return len(p), nil
}

// Read implements net.Conn. A read that is filled has perhaps left more behind: then
// the next one takes as much as there is.
func (b *batched) Read(p []byte) (int, error) {
	if b.in == nil {
		if !b.behind || len(p) >= batchSize {
			n, err := b.Conn.Read(p)
			b.behind = n == len(p)
			return n, err
		}
		if err := b.fill(); err != nil || b.in == nil {
			return 0, err
		}
	}
	n := copy(p, b.in[b.lo:b.hi])
	if b.lo += n; b.lo == b.hi {
		batches.Put(b.in)
		b.in = nil
	}
	return n, nil
}

// fill reads ahead. If nothing has come yet, the buffer is held until it does; a read
// that brings neither bytes nor an error leaves none.
func (b *batched) fill() error {
	in := batches.Get().(*[batchSize]byte)
	n, err := b.Conn.Read(in[:])
	b.behind = n == batchSize
	if n == 0 {
		batches.Put(in)
		return err
	}
	b.in, b.lo, b.hi = in, 0, n
	return nil // an error comes again with the next read
}
