package pace

import (
	"sync"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of when a read turns to faster holders. It compares whole nodes, and no single answers:
// where the reader's own line is the limit, all nodes get about the same share of it, and none is outpaced.

const (
	outpacing = 3                      // times as fast
	leastGain = 250 * time.Millisecond // for which other holders are asked

	leastMeasured = 32 << 10         // a shorter answer shows the round trip, and no rate
	leastBusy     = time.Second      // before which a slow node looks like a fast one whose TCP window still grows
	rateMemory    = 10 * time.Second // of a node's sending
	rateLife      = time.Minute      // after which an unused node counts as unknown again
)

// Rates knows how fast nodes on other machines send, also while their answers are under way. The zero value is ready,
// and it is safe for concurrent use.
type Rates struct {
	mu    sync.Mutex
	nodes map[ident.PublicKey]*sending
}

// sending is the downloads from one node.
type sending struct {
	open     map[*Meter]bool
	bytes    int64         // of those that have ended
	busy     time.Duration // for how long any had a stream, up to counted
	counted  time.Time
	finished bool // one has come whole
}

// Follow measures a download until end is called. The meter may be nil.
func (r *Rates) Follow(node ident.PublicKey, m *Meter) (end func()) {
	if m == nil || m.size < leastMeasured {
		return func() {}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.of(node)
	s.open[m] = true
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		s.end(m)
	}
}

// of is for a caller that holds the lock.
func (r *Rates) of(node ident.PublicKey) *sending {
	s := r.nodes[node]
	if s != nil && s.isCurrent() {
		return s
	}
	if r.nodes == nil {
		r.nodes = map[ident.PublicKey]*sending{}
	}
	r.nodes[node] = &sending{open: map[*Meter]bool{}, counted: time.Now()}
	return r.nodes[node]
}

func (s *sending) isCurrent() bool { return len(s.open) > 0 || time.Since(s.counted) < rateLife }

func (s *sending) end(m *Meter) {
	if at := m.read(); at.far && !at.opened.IsZero() {
		s.busy, s.counted = s.busy+s.uncounted(), time.Now()
		s.bytes += at.bytes
		s.finished = s.finished || at.bytes >= at.size
	}
	delete(s.open, m)
	if s.busy > rateMemory && len(s.open) == 0 {
		s.bytes, s.busy = s.bytes/2, s.busy/2
	}
}

// uncounted returns for how long the node has been busy since counted. The time of a dial does not count, so a node
// behind a relay is judged by what it sends.
func (s *sending) uncounted() (busy time.Duration) {
	for m := range s.open {
		if at := m.read(); at.far && !at.opened.IsZero() {
			busy = max(busy, time.Since(at.opened))
		}
	}
	return min(busy, time.Since(s.counted))
}

// nodeRate is a node at one moment.
type nodeRate struct {
	rate    float64 // bytes a second; at least that, unless it is settled
	owed    int64
	settled bool
	untried bool // nothing is under way, and too little has come to say anything
}

func (s *sending) read() (n nodeRate) {
	bytes, busy := s.bytes, s.busy+s.uncounted()
	for m := range s.open {
		at := m.read()
		bytes, n.owed = bytes+at.bytes, n.owed+max(at.size-at.bytes, 0)
	}
	n.rate, n.settled = float64(bytes)/max(busy, time.Microsecond).Seconds(), busy >= leastBusy
	n.untried = len(s.open) == 0 && !s.finished && !n.settled
	return n
}

// Outpacing returns those of some other nodes that would bring a download's bytes clearly sooner, in their order. A node
// that was not tried counts as the fastest of them.
//
// SPEC: A holder outpaces a read if it sends three times as fast as the read's holder, and would finish clearly sooner with all that it owes.
func (r *Rates) Outpacing(slow Download, others []ident.PublicKey) (faster []ident.PublicKey) {
	at := slow.Meter.read()
	if !at.far || at.size < leastMeasured {
		return nil
	}
	own, rivals := r.read(slow.Node, others)
	left := min(at.left(), timeFor(own.owed, own.rate))
	for i, n := range rivals {
		isFaster := own.settled && n.rate > outpacing*own.rate
		if isFaster && timeFor(n.owed+at.size, n.rate) < (left-leastGain)/3*2 {
			faster = append(faster, others[i])
		}
	}
	return faster
}

func (r *Rates) read(node ident.PublicKey, others []ident.PublicKey) (own nodeRate, rivals []nodeRate) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var fastest float64
	for _, other := range others {
		n := r.of(other).read()
		rivals, fastest = append(rivals, n), max(fastest, n.rate)
	}
	for i := range rivals {
		if rivals[i].untried {
			rivals[i].rate = fastest
		}
	}
	return r.of(node).read(), rivals
}
