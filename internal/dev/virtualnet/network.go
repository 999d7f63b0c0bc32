package virtualnet

import (
	"container/heap"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"holdfast/internal/system/sockets"
)

// Network connects machines. All its methods, and those of its machines and connections, are safe for concurrent use.
type Network struct {
	mu       sync.Mutex // guards all state of the package
	random   *rand.Rand
	machines map[netip.Addr]*Machine
	parted   map[[2]*Machine]bool
	events   events
	counted  uint64      // events ever scheduled
	timer    *time.Timer // for the first event
}

// New returns an empty network. From then on, the process uses only loopback of the real one.
func New(seed uint64) *Network {
	sockets.Fence()
	n := &Network{random: rand.New(rand.NewPCG(seed, 0)), machines: map[netip.Addr]*Machine{}, parted: map[[2]*Machine]bool{}}
	n.timer = time.AfterFunc(time.Hour, n.runDue)
	n.timer.Stop()
	return n
}

// Add connects a new machine. Its address is public, and the only one of its subnet.
func (n *Network) Add(l Line) *Machine {
	n.mu.Lock()
	defer n.mu.Unlock()
	number := len(n.machines)
	m := &Machine{
		net: n, addr: netip.AddrFrom4([4]byte{byte(20 + number%60), byte(1 + number/60), 0, 1}), nextPort: firstDynamicPort,
		listeners: map[netip.AddrPort]*listener{}, conns: map[*conn]bool{}, arrivals: map[*Machine]time.Time{},
	}
	m.setLine(l)
	n.machines[m.addr] = m
	return m
}

// Part drops all packets between the two groups, until join is called.
func (n *Network) Part(some, others []*Machine) (join func()) {
	set := func(parted bool) {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, a := range some {
			for _, b := range others {
				n.parted[[2]*Machine{a, b}], n.parted[[2]*Machine{b, a}] = parted, parted
			}
		}
	}
	set(true)
	return func() { set(false) }
}

func (n *Network) passes(from, to *Machine) bool {
	if from == to {
		return true
	}
	return !from.cut && !to.cut && !n.parted[[2]*Machine{from, to}]
}

// event is something that happens under the network's lock.
type event struct {
	at     time.Time
	number uint64 // orders events of the same time
	happen func()
}

func (n *Network) at(when time.Time, happen func()) {
	n.counted++
	heap.Push(&n.events, event{when, n.counted, happen})
	if n.events[0].number == n.counted {
		n.timer.Reset(time.Until(when))
	}
}

func (n *Network) runDue() {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	for len(n.events) > 0 && !n.events[0].at.After(now) {
		first := n.events[0]
		heap.Pop(&n.events)
		first.happen()
	}
	if len(n.events) > 0 {
		n.timer.Reset(n.events[0].at.Sub(now))
	}
}

// events is a heap with the earliest first.
type events []event

func (e events) Len() int      { return len(e) }
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }

func (e events) Less(i, j int) bool {
	if e[i].at.Equal(e[j].at) {
		return e[i].number < e[j].number
	}
	return e[i].at.Before(e[j].at)
}

func (e *events) Push(x any) {
	if added, ok := x.(event); ok {
		*e = append(*e, added)
	}
}

func (e *events) Pop() any {
	last := len(*e) - 1
	(*e)[last] = event{}
	*e = (*e)[:last]
	return nil
}

// signal wakes the goroutines that wait for a change of state.
type signal struct{ changed chan struct{} }

func (s *signal) wake() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// await releases the lock until the next wake, or until stop is closed.
func (n *Network) await(s *signal, stop <-chan struct{}) {
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	changed := s.changed
	n.mu.Unlock()
	defer n.mu.Lock()
	select {
	case <-changed:
	case <-stop:
	}
}
