package p2p

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// survey greets seeds and all providers of key in the DHT, so many at most, and returns
// those that answered. Without a key it looks for all nodes of the network; it works then
// without a DHT too, as long as there are seeds.
func (h *Host) survey(ctx context.Context, key ident.CID, seeds []peer.ID, most int) ([]Node, error) {
	bounded, cancel := h.trips.Within(ctx, h.timing.survey)
	defer cancel()
	s := h.surveyor(most)
	defer s.wg.Wait()
	defer cancel()
	for _, p := range seeds {
		s.visit(bounded, p)
	}
	s.run(bounded, key)
	slices.SortFunc(s.found, func(a, b Node) int { return a.Certificate.Node.Compare(b.Certificate.Node) })
	return s.found, ctx.Err()
}

// surveyor is the state of one survey. Only its own goroutine touches it.
type surveyor struct {
	h       *Host
	most    int // visits
	visits  map[peer.ID]*visit
	open    int // visits without an answer yet
	answers chan answer
	slots   chan struct{}
	found   []Node
	wg      sync.WaitGroup
}

func (h *Host) surveyor(most int) surveyor {
	return surveyor{h: h, most: most, visits: make(map[peer.ID]*visit), answers: make(chan answer), slots: make(chan struct{}, greetAtOnce)}
}

// visit is how far the survey is with one node.
type visit struct {
	tries  int
	open   bool
	failed bool
	tried  []ma.Multiaddr // where it was looked for
	moved  bool           // another address has come up since
}

type answer struct {
	peer peer.ID
	node Node
	err  error
}

// run collects answers until there is nobody left to ask.
func (s *surveyor) run(ctx context.Context, key ident.CID) {
	var providers <-chan peer.AddrInfo
	asked := false
	for {
		if !asked {
			providers = s.ask(ctx, key)
			asked = providers != nil
		}
		if s.open == 0 && providers == nil {
			return
		}
		select {
		case a := <-s.answers:
			s.take(ctx, a)
		case info, more := <-providers:
			if more {
				s.hear(ctx, info)
				continue
			}
			providers = nil
			if !key.Defined() {
				s.visitTable(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

// ask starts the look-up in the DHT, or returns nil while nobody can be asked: a
// client's table gets its first node by the visits.
func (s *surveyor) ask(ctx context.Context, key ident.CID) <-chan peer.AddrInfo {
	d := s.h.table()
	if d == nil || d.RoutingTable().Size() == 0 {
		return nil
	}
	if !key.Defined() {
		key = rendezvous(s.h.Network())
	}
	c, err := foreign(key)
	if err != nil {
		return nil
	}
	return d.FindProvidersAsync(ctx, c, 0)
}

// hear visits a provider; again if it has failed at the addresses known before.
func (s *surveyor) hear(ctx context.Context, info peer.AddrInfo) {
	info.Addrs = s.learn(info)
	if v := s.visits[info.ID]; v != nil {
		isNew := func(a ma.Multiaddr) bool { return !ma.Contains(v.tried, a) }
		v.moved = v.moved || slices.ContainsFunc(info.Addrs, isNew) || slices.ContainsFunc(s.h.circuitsOf(info.ID), isNew)
	}
	s.visit(ctx, info.ID)
}

// learn notes where a provider is said to be.
func (s *surveyor) learn(info peer.AddrInfo) []ma.Multiaddr {
	addrs := plainAddrs(info.Addrs)
	s.h.host.Peerstore().AddAddrs(info.ID, addrs, peerstore.TempAddrTTL)
	return addrs
}

// take notes an answer.
func (s *surveyor) take(ctx context.Context, a answer) {
	s.open--
	v := s.visits[a.peer]
	v.open, v.failed = false, a.err != nil
	if a.err == nil {
		s.found = append(s.found, a.node)
		return
	}
	s.h.Log.Debug("survey", "error", a.err)
	s.visit(ctx, a.peer)
}

// visit greets p, once in a survey, and a second time if it was not where it was
// thought to be.
func (s *surveyor) visit(ctx context.Context, p peer.ID) {
	key, err := keyOf(p)
	if err != nil || p == s.h.host.ID() {
		return
	}
	v := s.visits[p]
	switch {
	case v == nil && len(s.visits) < s.most:
		v = new(visit)
		s.visits[p] = v
	case v != nil && !v.open && v.failed && v.moved && v.tries < 2:
	default:
		return
	}
	patient := v.moved || !s.h.knownToFail(key)
	v.tried = s.h.addrsOf(p, key)
	v.open, v.moved = true, false
	v.tries++
	s.open++
	s.wg.Go(func() { s.greet(ctx, p, patient) })
}

// greet is one visit, from its own goroutine.
func (s *surveyor) greet(ctx context.Context, p peer.ID, patient bool) {
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-ctx.Done():
		return
	}
	bounded := ctx
	if !patient {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, s.h.timing.again+lagsInDial*s.h.trips.Lag())
		defer cancel()
	}
	n, vouched := s.h.vouchedFor(bounded, p)
	var err error
	if !vouched {
		n, err = s.h.greet(bounded, p, s.h.timing.fresh)
	}
	for key, _ := keyOf(p); err != nil && s.h.dials.crowdedOut(p); {
		if _, lookup := s.h.record(ctx, key); lookup != nil {
			break
		}
		n, err = s.h.greet(ctx, p, s.h.timing.fresh) // may share one that began before: then once more
	}
	select {
	case s.answers <- answer{p, n, err}:
	case <-ctx.Done():
	}
}

func (h *Host) knownToFail(key ident.PublicKey) bool {
	if e, ok := h.nodes.get(key); ok && h.failedRecently(e) {
		return true
	}
	p, err := peerOf(key)
	return err == nil && h.Now().Sub(h.silences.of(p)).Abs() < h.timing.recent
}

// visitTable greets those that the look-up has met.
func (s *surveyor) visitTable(ctx context.Context) {
	if d := s.h.table(); d != nil {
		for _, p := range d.RoutingTable().ListPeers() {
			s.visit(ctx, p)
		}
	}
}
