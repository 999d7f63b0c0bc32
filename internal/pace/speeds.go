package pace

import (
	"sync"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of which node would send some bytes soonest.

// speedMemory is about how many of a node's last bytes its speed goes by.
const speedMemory = 16 << 20

// Speeds knows what each node still has to send, and how fast it has sent. The zero value is ready, and it is safe
// for concurrent use.
type Speeds struct {
	mu    sync.Mutex
	nodes map[ident.PublicKey]*speed
}

type speed struct {
	owed, sent int64
	busy       time.Duration // for how long it had owed something when its last request ended
	open       time.Duration // and for how long after that, up to since
	since      time.Time
}

// of returns a node's speed as of now. The caller holds the lock.
func (s *Speeds) of(node ident.PublicKey) *speed {
	n := s.nodes[node]
	if n == nil {
		if s.nodes == nil {
			s.nodes = map[ident.PublicKey]*speed{}
		}
		n = &speed{}
		s.nodes[node] = n
	}
	now := time.Now()
	if n.owed > 0 {
		n.open += now.Sub(n.since)
	}
	n.since = now
	return n
}

// Ask notes that a node is asked for so many bytes. The caller calls ended once, and says whether they have come.
func (s *Speeds) Ask(node ident.PublicKey, size int64) (ended func(came bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.of(node).owed += size
	return func(came bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		n := s.of(node)
		n.owed, n.busy, n.open = n.owed-size, n.busy+n.open, 0
		if came {
			n.sent += size
		}
		if n.sent > speedMemory {
			n.sent, n.busy = n.sent/2, n.busy/2
		}
	}
}

// Prospect is what a further download from a node can expect.
type Prospect struct {
	Takes time.Duration // with all that the node owes; 0 if it was never asked
	Owed  int64
	// Unproved says that the node owes something, and has sent nothing yet.
	Unproved bool
}

// Prospect returns that of a download of so many bytes. A node that has sent nothing yet counts as just over half through.
// One that is overdue is expected to need as long again.
func (s *Speeds) Prospect(node ident.PublicKey, size int64) Prospect {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.of(node)
	p := Prospect{Owed: n.owed, Unproved: n.owed > 0 && n.sent == 0}
	busy := n.busy
	if n.sent == 0 {
		busy += n.open
	}
	if busy > 0 {
		rate := float64(max(n.sent, size*3/5, 1)) / busy.Seconds()
		p.Takes = (timeFor(n.owed, rate) - n.open).Abs() + timeFor(size, rate)
	}
	return p
}
