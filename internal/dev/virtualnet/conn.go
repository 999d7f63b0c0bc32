package virtualnet

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// conn is one end of a connection, as a program sees it.
type conn struct {
	machine *Machine
	peer    *conn
	at      netip.AddrPort
	flow    // to the peer

	received        bytes.Buffer
	atEnd           bool          // the peer has closed, and all its bytes have arrived
	broken          syscall.Errno // 0 while the connection stands
	closed          bool
	readBy, writeBy deadline
	changed         signal
}

func connect(client, server *Machine, from, to netip.AddrPort) (near, far *conn) {
	near, far = &conn{machine: client, at: from}, &conn{machine: server, at: to}
	near.peer, far.peer = far, near
	for _, c := range []*conn{near, far} {
		c.machine.conns[c] = true
		if mean := c.machine.line.ResetEvery; mean > 0 && client != server {
			life := time.Duration(client.net.random.ExpFloat64() * float64(mean))
			client.net.at(time.Now().Add(life), c.reset)
		}
	}
	return near, far
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.at) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer.at) }

func (c *conn) Read(p []byte) (int, error) {
	n := c.machine.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for ; ; n.await(&c.changed, nil) {
		switch err := c.refusal("read", &c.readBy); {
		case err != nil:
			return 0, err
		case c.machine.hangs:
		case c.received.Len() > 0:
			defer c.peer.send()
			return c.received.Read(p)
		case c.atEnd:
			return 0, io.EOF
		case c.broken != 0:
			return 0, failure("read", c.broken)
		}
	}
}

func (c *conn) Write(p []byte) (written int, err error) {
	n := c.machine.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for ; ; n.await(&c.changed, nil) {
		switch err := c.refusal("write", &c.writeBy); {
		case err != nil:
			return written, err
		case c.machine.hangs:
			continue
		case c.broken != 0:
			return written, failure("write", c.broken)
		}
		taken := min(len(p)-written, c.room())
		if len(p) <= tinyWrite {
			taken = len(p)
		}
		c.unsent.Write(p[written : written+taken])
		c.send()
		if written += taken; written == len(p) {
			return written, nil
		}
	}
}

func (c *conn) refusal(op string, by *deadline) error {
	switch {
	case c.closed:
		return &net.OpError{Op: op, Net: "tcp", Err: net.ErrClosed}
	case !by.at.IsZero() && !time.Now().Before(by.at):
		return &net.OpError{Op: op, Net: "tcp", Err: os.ErrDeadlineExceeded}
	}
	return nil
}

// Close lets the bytes that were written still arrive.
func (c *conn) Close() error {
	c.machine.net.mu.Lock()
	defer c.machine.net.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.close()
	return nil
}

func (c *conn) close() {
	c.closed = true
	delete(c.machine.conns, c)
	c.readBy.stop()
	c.writeBy.stop()
	c.received = bytes.Buffer{}
	c.changed.wake()
	c.send()
	c.peer.send()
}

// reset breaks the connection at both ends.
func (c *conn) reset() {
	c.fail(syscall.ECONNRESET)
	c.peer.fail(syscall.ECONNRESET)
}

func (c *conn) fail(why syscall.Errno) {
	if c.broken == 0 {
		c.broken, c.unsent = why, bytes.Buffer{}
		c.count()
		c.changed.wake()
	}
}

func (c *conn) SetDeadline(t time.Time) error      { return c.setDeadlines(t, &c.readBy, &c.writeBy) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.setDeadlines(t, &c.readBy) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.writeBy) }

type deadline struct {
	at    time.Time
	timer *time.Timer
}

func (d *deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
	}
}

func (c *conn) setDeadlines(t time.Time, all ...*deadline) error {
	c.machine.net.mu.Lock()
	defer c.machine.net.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	for _, d := range all {
		switch d.at = t; {
		case t.IsZero():
			d.stop()
		case d.timer == nil:
			d.timer = time.AfterFunc(time.Until(t), c.wake)
		default:
			d.timer.Reset(time.Until(t))
		}
	}
	return nil
}

func (c *conn) wake() {
	c.machine.net.mu.Lock()
	defer c.machine.net.mu.Unlock()
	c.changed.wake()
}
