package line

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	chunkSize = 8 << 10
	underWay  = 512 // chunks in one direction of a connection, at most
	// queue is how long before its last chunk has left a connection may queue the next.
	// A timer that is less late than this costs no throughput.
	queue = 30 * time.Millisecond
)

// connection is one that crosses the line.
type connection struct {
	*trial
	serverUp  *pace
	hangs     bool
	connected time.Time
	asked     atomic.Int64 // the highest round trip whose request has reached the server
}

// chunk is what was read at once.
type chunk struct {
	bytes []byte
	due   time.Time
	trip  int
}

// direction is one half of a connection.
type direction struct {
	from, to net.Conn
	links    []*pace
	trip     func() int     // to which the bytes belong that are read now
	arrived  func(trip int) // called before the receiver can react
}

// carry returns when one side has closed the connection, and its last bytes have arrived.
func (c *connection) carry(client, server net.Conn) {
	c.await(c.connected)
	c.answered(int(c.asked.Load()))
	up := direction{client, server, []*pace{c.up}, func() int { return c.answered(0) + 1 }, func(trip int) { c.asked.Store(int64(trip)) }}
	down := direction{server, client, []*pace{c.serverUp, c.down}, func() int { return int(c.asked.Load()) }, func(trip int) { c.answered(trip) }}
	var both sync.WaitGroup
	both.Go(func() {
		c.forward(up)
		server.Close()
	})
	both.Go(func() {
		if c.forward(down); !c.hung(c.answered(0) + 1) {
			client.Close()
		}
	})
	both.Wait()
}

func (c *connection) hung(trip int) bool { return c.hangs && trip > c.HungAfter }

// forward delivers the chunks of one direction, each when it is due.
func (c *connection) forward(d direction) {
	chunks := make(chan chunk, underWay)
	go func() {
		defer close(chunks)
		c.read(d, chunks)
	}()
	for next := range chunks {
		c.await(next.due)
		d.arrived(next.trip)
		_, _ = d.to.Write(next.bytes) // the other direction notices a receiver that is gone
	}
}

// read takes bytes from the sender as fast as the links have room for them.
func (c *connection) read(d direction, chunks chan<- chunk) {
	buffer := make([]byte, chunkSize)
	for {
		n, err := d.from.Read(buffer)
		if trip := d.trip(); n > 0 && !c.hung(trip) {
			var left time.Time
			for _, link := range d.links {
				if at := link.send(n); at.After(left) {
					left = at
				}
				c.await(left.Add(-queue))
			}
			chunks <- chunk{bytes.Clone(buffer[:n]), left.Add(c.RoundTrip / 2), trip}
		}
		if err != nil {
			return
		}
	}
}
