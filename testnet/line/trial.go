package line

import (
	"sync"
	"time"
)

// Shape describes the line during one measurement. Rates are in bytes a second, and 0 is no limit.
type Shape struct {
	Up, Down  int64 // shared by all of the client's connections
	ServerUp  int64 // of each server
	RoundTrip time.Duration

	// Hung is the port of a server that answers during the first HungAfter round trips only.
	// Its connections stay open.
	Hung      string
	HungAfter int

	// Beside are processes whose connections do not cross the line. They are recognised on Linux only.
	Beside []int
}

// Count is what a line has carried.
type Count struct {
	Up, Down int64 // bytes

	// RoundTrips is the length of the longest chain of requests and answers, over all connections.
	// A request follows every answer that the client had before it was sent, and connecting counts as
	// one. Time that either side spends without sending adds nothing. It is an upper bound:
	// a machine that stalls for longer than a round trip may put parallel requests one after another.
	RoundTrips int
}

// trial is the state of one measurement.
type trial struct {
	Shape
	done     <-chan struct{}
	up, down *pace

	mu      sync.Mutex
	servers map[string]*pace // by port
	trips   int              // the highest round trip whose answer has reached the client
}

func newTrial(s Shape, done <-chan struct{}) *trial {
	return &trial{Shape: s, done: done, up: &pace{rate: s.Up}, down: &pace{rate: s.Down}, servers: map[string]*pace{}}
}

func (t *trial) count() Count { return Count{t.up.carried(), t.down.carried(), t.answered(0)} }

// answered notes that the answer of a round trip has arrived, and returns the highest so far.
func (t *trial) answered(trip int) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trips = max(t.trips, trip)
	return t.trips
}

// open begins a connection to a port.
func (t *trial) open(port string) *connection {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.servers[port] == nil {
		t.servers[port] = &pace{rate: t.ServerUp}
	}
	c := &connection{trial: t, serverUp: t.servers[port], hangs: port == t.Hung, connected: time.Now().Add(t.RoundTrip)}
	c.asked.Store(int64(t.trips + 1))
	return c
}

// await returns at a time, or when the line is closed.
func (t *trial) await(at time.Time) {
	if wait := time.Until(at); wait > 0 {
		select {
		case <-time.After(wait):
		case <-t.done:
		}
	}
}

// pace is one direction of a link.
type pace struct {
	rate int64

	mu   sync.Mutex
	free time.Time // when all that is queued has left
	sent int64
}

// send queues n bytes, and returns when they will have left.
func (p *pace) send(n int) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent += int64(n)
	if now := time.Now(); p.free.Before(now) {
		p.free = now
	}
	if p.rate > 0 {
		p.free = p.free.Add(time.Duration(n) * time.Second / time.Duration(p.rate))
	}
	return p.free
}

func (p *pace) carried() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sent
}
