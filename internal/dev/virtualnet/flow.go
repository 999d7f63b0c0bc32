package virtualnet

import (
	"bytes"
	"syscall"
	"time"
)

// This file holds how TCP moves the bytes of one direction. The sizes and times are Linux's defaults.

const (
	firstWindow = 10 * segmentSize
	minBuffer   = 64 << 10
	maxBuffer   = 4 << 20
	maxBurst    = 44 * segmentSize
	tinyWrite   = 32 // bytes that a full buffer still adds to its last packet, such as the closing record of TLS

	firstRetry = 200 * time.Millisecond
	lastRetry  = 2 * time.Minute
	mostTries  = 15 // they take a quarter of an hour
)

// flow is the sending half of a connection.
type flow struct {
	unsent    bytes.Buffer
	underWay  int       // bytes that are not acknowledged
	grown     int       // by how much slow start has widened the first window
	lastSent  time.Time // an idle flow begins slow start again
	isCounted bool      // among the flows of its two links
	sentEnd   bool
	isWaiting bool // for its next retransmission
}

func (c *conn) isLocal() bool { return c.machine == c.peer.machine }

func (c *conn) roundTrip() time.Duration {
	return 2*(c.machine.line.Delay+c.peer.machine.line.Delay) + c.machine.up.standing() + c.peer.machine.up.standing()
}

// share is the flow's part of the narrower link, in bytes under way.
func (c *conn) share() int {
	if c.isLocal() {
		return maxBuffer
	}
	return min(c.machine.up.share(c.roundTrip()), c.peer.machine.down.share(c.roundTrip()))
}

func (c *conn) window() int { return min(c.share(), firstWindow+c.grown) }

// room returns how many more bytes the sender's buffer takes.
func (c *conn) room() int {
	return max(0, min(max(2*c.window(), minBuffer), maxBuffer)-c.unsent.Len()-c.underWay)
}

// count keeps the links' numbers of busy flows right.
func (c *conn) count() {
	hasBytes := c.unsent.Len()+c.underWay > 0
	isBusy := hasBytes && c.broken == 0 && !c.isLocal()
	if isBusy == c.isCounted {
		return
	}
	c.isCounted = isBusy
	change := -1
	if isBusy {
		change = 1
	}
	c.machine.up.flows += change
	c.peer.machine.down.flows += change
}

// send sends what the windows allow, and the end after the last byte.
func (c *conn) send() {
	c.count()
	endIsDue := c.closed && !c.sentEnd
	hasWork := c.unsent.Len() > 0 || endIsDue
	if !hasWork || c.broken != 0 || c.isWaiting {
		return
	}
	n := c.machine.net
	if !n.passes(c.machine, c.peer.machine) {
		c.retry(1, firstRetry+c.roundTrip())
		return
	}
	if c.underWay == 0 && time.Since(c.lastSent) > firstRetry+c.roundTrip() {
		c.grown = 0
	}
	for size := c.nextSize(); size > 0; size = c.nextSize() {
		burst := bytes.Clone(c.unsent.Next(size))
		c.underWay, c.lastSent = c.underWay+size, time.Now()
		n.carry(c.machine, c.peer.machine, size+segmentsOf(size)*headerSize, func() { c.arrive(burst) })
	}
	if endIsDue && c.unsent.Len() == 0 {
		c.sentEnd = true
		n.carry(c.machine, c.peer.machine, headerSize, func() {
			c.peer.atEnd = c.peer.broken == 0
			c.peer.changed.wake()
		})
	}
}

// nextSize returns how many bytes may leave now as one burst of packets. Bursts save events, and a window has at least four.
func (c *conn) nextSize() int {
	window := c.window()
	burst := min(max(window/4/segmentSize, 1)*segmentSize, maxBurst, c.unsent.Len())
	receiverRoom := max(2*c.share(), 2*minBuffer) - c.peer.received.Len()
	if c.underWay+burst > min(window, receiverRoom) {
		return 0
	}
	return burst
}

func (c *conn) arrive(burst []byte) {
	n, size := c.machine.net, len(burst)
	if c.peer.closed || c.peer.broken != 0 {
		n.carry(c.peer.machine, c.machine, headerSize, func() { c.fail(syscall.ECONNRESET) })
		return
	}
	c.peer.received.Write(burst)
	c.peer.changed.wake()
	acknowledgements := (segmentsOf(size) + 1) / 2
	n.carry(c.peer.machine, c.machine, acknowledgements*headerSize, func() {
		c.underWay, c.grown = c.underWay-size, min(c.grown+size, maxBuffer)
		c.send()
		c.changed.wake()
	})
}

// retry waits ever longer while packets do not pass, and in the end gives the connection up.
func (c *conn) retry(try int, wait time.Duration) {
	c.isWaiting, c.grown = true, 0
	n := c.machine.net
	n.at(time.Now().Add(wait), func() {
		switch {
		case n.passes(c.machine, c.peer.machine):
			c.isWaiting = false
			c.send()
		case try == mostTries:
			c.fail(syscall.ETIMEDOUT)
		default:
			c.retry(try+1, min(2*wait, lastRetry))
		}
	})
}
