package virtualnet

import (
	"cmp"
	"time"
)

// Mbit is a rate of one megabit in a second, in bytes.
const Mbit = 125_000

// Line is a machine's way to the internet. The zero value is infinitely fast.
type Line struct {
	Up, Down int64         // bytes in a second, with headers; 0 is no limit
	Delay    time.Duration // from the machine to the internet's core, and as much back
	Jitter   time.Duration // a packet leaves up to so much later; packets keep their order
	Queue    time.Duration // how long packets wait in each direction when it is busy; 0 is DefaultQueue

	// Busy says that other traffic keeps the uplink's queue between three quarters and wholly full. Up is what it leaves.
	Busy bool
	// Closed says that a router drops all connections from outside. No punch gets through.
	Closed bool

	// ResetEvery is the mean life of a connection, which then breaks at both ends. 0 breaks none.
	ResetEvery time.Duration
}

// DefaultQueue is that of an ordinary router.
const DefaultQueue = 100 * time.Millisecond

const (
	segmentSize = 1448 // TCP's payload in an Ethernet frame
	headerSize  = 52   // of IP and TCP with time stamps
)

// link is one direction of a line.
type link struct {
	rate    int64
	queue   time.Duration
	busy    bool
	free    time.Time // when the last queued packet will have left
	flows   int       // that have bytes to send or under way
	carried int64
}

func (m *Machine) setLine(l Line) {
	m.line = l
	m.up.rate, m.down.rate = l.Up, l.Down
	m.up.queue = cmp.Or(l.Queue, DefaultQueue)
	m.down.queue, m.up.busy = m.up.queue, l.Busy
	if l.Busy {
		m.down.queue = DefaultQueue
	}
}

// fillTime is how long other traffic takes to fill a busy queue again after it has lost a packet.
const fillTime = 20 * time.Second

// standing returns how long a packet waits now behind other traffic.
func (l *link) standing() time.Duration {
	if !l.busy {
		return 0
	}
	filled := float64(time.Now().UnixNano()%int64(fillTime)) / float64(fillTime)
	return time.Duration(float64(l.queue) * (3 + filled) / 4)
}

// pass queues a packet, and returns when it has left.
func (l *link) pass(size int) time.Time {
	if earliest := time.Now().Add(l.standing()); l.free.Before(earliest) {
		l.free = earliest
	}
	l.carried += int64(size)
	if l.rate > 0 {
		l.free = l.free.Add(time.Duration(int64(size) * int64(time.Second) / l.rate))
	}
	return l.free
}

// share returns how many bytes each flow may have under way.
func (l *link) share(roundTrip time.Duration) int {
	if l.rate == 0 {
		return maxBuffer
	}
	all := int((roundTrip + l.queue - l.standing()).Seconds() * float64(l.rate))
	return min(max(all/max(l.flows, 1), 2*segmentSize), maxBuffer)
}

// carry takes size bytes with their headers from one machine to another.
func (n *Network) carry(from, to *Machine, size int, arrive func()) {
	if from == to {
		n.at(time.Now(), arrive)
		return
	}
	left := from.up.pass(size).Add(from.line.Delay + to.line.Delay)
	if from.line.Jitter > 0 {
		left = left.Add(time.Duration(n.random.Int64N(int64(from.line.Jitter))))
	}
	if last := from.arrivals[to]; left.Before(last) {
		left = last
	}
	from.arrivals[to] = left
	n.at(left, func() { n.at(to.down.pass(size), arrive) })
}

func segmentsOf(payload int) int { return max(1, (payload+segmentSize-1)/segmentSize) }
