package p2p

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
)

// This file holds the way to nodes that does not lead through the DHT, in which one machine can invent
// enough operators to be nearest to any key. A walk asks nodes for their peers, greets these, and asks
// them in turn. All that it spends is counted by subnet.
const (
	walkEvery      = 10 * time.Minute
	askedInAll     = 64
	askedPerSubnet = 4
	walkedInAll    = 256 // nodes that end a walk, namedPerSubnet of one subnet at most
	leadsAtOnce    = 64
	leadsPerSubnet = 8 // that are followed at once, of those that one subnet has named
)

// walks lets callers share a walk.
type walks struct {
	mu   sync.Mutex
	last *walk
}

// walk is the state of one walk.
type walk struct {
	h     *Host
	begun time.Time
	stop  context.CancelFunc
	done  chan struct{}
	slots chan struct{}
	wg    sync.WaitGroup

	mu      sync.Mutex
	subnets map[string]*walked
	met     map[peer.ID]Node
	tried   map[lead]bool
	asked   int
	counted atomic.Int32
}

// walked is how far a walk is with one subnet.
type walked struct {
	met   int
	named map[peer.ID]bool // by its nodes
	slots chan struct{}
}

// lead is where a node is said to be.
type lead struct {
	node peer.ID
	addr string
}

// walk returns the nodes that a walk has met, as far as their hellos are fresh. It returns none if the context
// ends first, while the walk goes on, or if there was one a while ago.
//
// SPEC: A host walks at most once in 10 minutes.
func (h *Host) walk(ctx context.Context) []Node {
	w := h.beginWalk()
	if w == nil {
		return nil
	}
	select {
	case <-w.done:
	case <-ctx.Done():
		return nil
	}
	var nodes []Node
	for _, n := range w.met {
		if w.begun.Sub(n.Seen) < h.timing.fresh {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// beginWalk returns the walk that is under way, or nil if it is not the time for one.
func (h *Host) beginWalk() *walk {
	h.walks.mu.Lock()
	defer h.walks.mu.Unlock()
	if w := h.walks.last; w != nil {
		select {
		case <-w.done:
		default:
			return w
		}
		if h.Now().Sub(w.begun).Abs() < walkEvery && w.asked > 0 {
			return nil
		}
	}
	ctx, stop := h.trips.Within(h.alive, h.timing.walk)
	w := &walk{
		h: h, begun: h.Now(), stop: stop, done: make(chan struct{}), slots: make(chan struct{}, leadsAtOnce),
		subnets: make(map[string]*walked), met: make(map[peer.ID]Node), tried: make(map[lead]bool),
	}
	if !h.work.run(func() { w.run(ctx) }) {
		stop()
		return nil
	}
	h.walks.last = w
	return w
}

// run begins at the bootstrap nodes and at those that are connected.
func (w *walk) run(ctx context.Context) {
	defer close(w.done)
	defer w.stop()
	for _, b := range w.h.bootstrap {
		if key, err := keyOf(b.ID); err == nil && b.ID != w.h.host.ID() && !w.h.knownToFail(key) {
			w.wg.Go(func() { w.greet(ctx, b.ID) })
		}
	}
	for _, n := range w.h.neighbours() {
		w.meet(ctx, n.id, n.Node)
	}
	w.wg.Wait()
}

// greet says hello, and reports what meet does.
func (w *walk) greet(ctx context.Context, p peer.ID) bool {
	n, err := w.h.greet(ctx, p, 0)
	return err == nil && w.meet(ctx, p, n)
}

// meet notes a node that is connected, and asks it while its subnet has questions left. It reports
// whether the node counts toward the end of the walk.
func (w *walk) meet(ctx context.Context, p peer.ID, n Node) bool {
	source := w.h.dials.known(p).source
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, met := w.met[p]; met {
		return false
	}
	w.met[p] = n
	from := w.subnets[source]
	if from == nil {
		from = &walked{named: make(map[peer.ID]bool), slots: make(chan struct{}, leadsPerSubnet)}
		w.subnets[source] = from
	}
	from.met++
	if from.met <= askedPerSubnet && w.asked < askedInAll {
		w.asked++
		w.wg.Go(func() { w.ask(ctx, p, source, from) })
	}
	return from.met <= namedPerSubnet
}

// ask follows what a node names, in its order.
func (w *walk) ask(ctx context.Context, teller peer.ID, source string, from *walked) {
	nodes, err := w.h.askPeers(ctx, teller)
	if err != nil {
		w.h.Log.Debug("ask for peers", "error", err)
	}
	for _, n := range nodes {
		p, err := peerOf(n.Node)
		if err != nil || p == w.h.host.ID() || w.h.isNode() && w.h.rests(p) || !w.isNew(from, p) {
			continue
		}
		select {
		case from.slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		w.wg.Go(func() {
			defer func() { <-from.slots }()
			w.follow(ctx, source, p, parseAddrs(p, n.Addrs[:min(len(n.Addrs), namedAddrs)]))
		})
	}
}

// isNew reports whether a node is not met yet, and the subnet may still name it.
func (w *walk) isNew(from *walked, p peer.ID) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, met := w.met[p]; met || from.named[p] || len(from.named) >= namedInAll {
		return false
	}
	from.named[p] = true
	return true
}

// follow greets a node where a subnet says that it is.
func (w *walk) follow(ctx context.Context, source string, p peer.ID, addrs []ma.Multiaddr) {
	select {
	case w.slots <- struct{}{}:
		defer func() { <-w.slots }()
	case <-ctx.Done():
		return
	}
	addrs = w.untried(source, p, addrs)
	if len(addrs) > 0 && w.dial(ctx, p, addrs) && w.greet(ctx, p) && w.counted.Add(1) == walkedInAll {
		w.stop()
	}
}

// untried leaves the addresses that are dialled now at a subnet's word.
func (w *walk) untried(source string, p peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(addrs, func(a ma.Multiaddr) bool {
		l := lead{p, a.String()}
		if w.tried[l] || w.h.host.Network().Connectedness(p) != network.Connected && !w.h.dials.allow(source, p, a) {
			return true
		}
		w.tried[l] = true
		return false
	})
}

// dial connects to p. A dial that takes longer than one address may was waiting behind others, with
// which strangers can fill the DHT: it is repeated without those.
func (w *walk) dial(ctx context.Context, p peer.ID, addrs []ma.Multiaddr) bool {
	book := w.h.host.Peerstore()
	for {
		book.AddAddrs(p, addrs, peerstore.TempAddrTTL)
		err := w.h.dial(ctx, p)
		if !errors.Is(err, errDialsQueued) {
			return err == nil
		}
		book.ClearAddrs(p)
	}
}

// besideWalk returns what look and a walk find, at the same time.
func (h *Host) besideWalk(ctx context.Context, look func() ([]Node, error)) ([]Node, error) {
	walked := make(chan []Node, 1)
	go func() { walked <- h.walk(ctx) }()
	nodes, err := look()
	return Union(nodes, <-walked), err
}
