package p2p

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/ident"
)

const (
	lookedUpAtOnce = 16               // operators' keys
	lookedUpEvery  = 10 * time.Minute // one operator's key, while a node of his answers
	mostOfOne      = 64               // nodes that are greeted for one operator, whatever is announced

	// leastRoom is the space below which a search takes a node for full. One that refuses shards still announces the rest.
	leastRoom = 32 << 20
)

// search looks for the nodes of operators. Only its own goroutine touches it.
type search struct {
	surveyor
	Search
	wanted  map[ident.PublicKey]*wanted // by operator
	whose   map[peer.ID]*wanted         // for whom a node is greeted
	heard   chan announcement
	lookups chan struct{}
	begun   time.Time
}

// wanted is how far the search is with one operator.
type wanted struct {
	operator  ident.PublicKey
	known     []ident.PublicKey // his nodes, by what the caller knows
	familiar  bool              // the caller or this host knew a node of his before the search
	recent    bool              // they were all a while ago
	queue     []peer.ID         // that may be his, and are not greeted yet
	greeted   int
	greetings int  // that have no answer yet
	lookups   int  // that are not over yet
	met       int  // his nodes that have answered
	roomy     int  // of them, those that take shards
	announced bool // his key is looked up, or was
	recorded  bool // the records of the known nodes are looked up, or were
}

func (w *wanted) idle() bool { return w.greetings+w.lookups == 0 }

// announcement is what a look-up has found; without a peer it is over.
type announcement struct {
	wanted *wanted
	info   peer.AddrInfo
}

// search returns the nodes that answered. Few says that too few operators did; unheard, that
// there is one of whom no node is known and none has answered: anybody can fill his key with silent ones.
func (h *Host) search(ctx context.Context, q Search) (found []Node, few, unheard bool) {
	ctx, cancel := h.trips.Within(ctx, h.timing.survey)
	defer cancel()
	s := search{
		surveyor: h.surveyor(maxVisits), Search: q,
		wanted: make(map[ident.PublicKey]*wanted), whose: make(map[peer.ID]*wanted),
		heard: make(chan announcement), lookups: make(chan struct{}, lookedUpAtOnce), begun: time.Now(),
	}
	defer s.wg.Wait()
	defer cancel()
	s.gather()
	for _, w := range s.wanted {
		s.proceed(ctx, w)
	}
	s.run(ctx)
	for _, w := range s.wanted {
		unheard = unheard || w.met == 0 && !w.familiar
	}
	_, met := s.progress()
	return Union(among(s.found, q.Operators), nil), met < q.Enough, unheard
}

// gather notes who is looked for, and which nodes are known.
func (s *search) gather() {
	for operator, known := range s.Operators {
		recent := s.Recent || s.h.lookedUp.recently(operator, s.h.Now())
		w := &wanted{operator: operator, known: known, recent: recent && !s.Anew}
		s.wanted[operator] = w
		for _, key := range known {
			s.enqueue(w, key)
		}
	}
	for _, key := range s.h.nodes.keys() {
		if e, ok := s.h.nodes.get(key); ok && !e.Signed.IsZero() {
			if w := s.wanted[e.Certificate.Operator]; w != nil {
				s.enqueue(w, key)
			}
		}
	}
	for _, w := range s.wanted {
		w.familiar = len(w.queue) > 0
		rand.Shuffle(len(w.queue), func(i, j int) { w.queue[i], w.queue[j] = w.queue[j], w.queue[i] })
	}
}

// enqueue notes a node that may be an operator's. This one has answered.
func (s *search) enqueue(w *wanted, key ident.PublicKey) {
	id, err := peerOf(key)
	if err != nil || s.whose[id] != nil {
		return
	}
	s.whose[id] = w
	if id == s.h.host.ID() {
		w.met++
		return
	}
	w.queue = append(w.queue, id)
}

// run collects answers until all have come, or enough operators have answered and the others
// had time.
func (s *search) run(ctx context.Context) {
	var late <-chan time.Time
	moved := time.After(s.h.timing.reach / 4)
	for {
		idle, met := s.progress()
		if idle {
			return
		}
		if late == nil && met >= s.Enough {
			late = time.After(max(time.Since(s.begun), s.h.timing.grace))
		}
		select {
		case a := <-s.answers:
			s.count(ctx, a)
		case a := <-s.heard:
			s.note(ctx, a)
		case <-moved: // perhaps: those that answer have done so
			if len(s.h.Greeted()) == 0 { // the line is long, and there is no node to ask yet
				moved = time.After(s.h.timing.reach / 4)
				continue
			}
			for _, w := range s.wanted {
				w.recent = w.recent && w.met > 0
				s.proceed(ctx, w)
			}
		case <-late:
			return
		case <-ctx.Done():
			return
		}
	}
}

// progress reports whether there is nothing to wait for, and how many operators have answered.
func (s *search) progress() (idle bool, met int) {
	idle = true
	for _, w := range s.wanted {
		idle = idle && w.idle()
		met += min(w.met, 1)
	}
	return idle, met
}

// proceed greets the next nodes of an operator, and looks for more of them where these do
// not do.
func (s *search) proceed(ctx context.Context, w *wanted) {
	for len(w.queue) > 0 && w.greeted < mostOfOne && (s.Each == 0 || w.roomy+w.greetings < s.Each) {
		next := w.queue[0]
		w.queue = w.queue[1:]
		w.greeted++
		s.greeting(w, func() { s.visit(ctx, next) })
	}
	switch {
	case !w.announced && (!w.recent || w.idle() && w.roomy == 0):
		w.announced = true
		s.lookUp(ctx, w, s.findAnnounced)
	case !w.recorded && w.idle() && w.met == 0 && len(w.known) > 0:
		w.recorded = true
		s.lookUp(ctx, w, s.findRecorded)
	}
}

// greeting counts what greetings begin and end with f.
func (s *search) greeting(w *wanted, f func()) {
	before := s.open
	f()
	w.greetings += s.open - before
}

// count takes an answer.
func (s *search) count(ctx context.Context, a answer) {
	w := s.whose[a.peer]
	s.greeting(w, func() { s.take(ctx, a) })
	if his := s.wanted[a.node.Certificate.Operator]; a.err == nil && his != nil {
		his.met++
		if now := s.h.Now(); a.node.Space >= leastRoom && a.node.StateAt(now) == Serving && a.node.Certificate.ValidAt(now) == nil {
			his.roomy++
		}
	}
	s.proceed(ctx, w)
}

// note takes what a look-up has found. A node that is known to be another operator's is
// passed over: anybody can announce his nodes under any key.
func (s *search) note(ctx context.Context, a announcement) {
	if a.info.ID == "" {
		a.wanted.lookups--
		s.proceed(ctx, a.wanted)
		return
	}
	key, err := keyOf(a.info.ID)
	if err != nil {
		return
	}
	if e, ok := s.h.nodes.get(key); ok && !e.Signed.IsZero() && e.Certificate.Operator != a.wanted.operator {
		return
	}
	if s.visits[a.info.ID] != nil {
		s.greeting(s.whose[a.info.ID], func() { s.hear(ctx, a.info) }) // it may be elsewhere than it was
		return
	}
	s.learn(a.info)
	s.enqueue(a.wanted, key)
	s.proceed(ctx, a.wanted)
}

// lookUp has find tell of nodes, from a goroutine of its own.
func (s *search) lookUp(ctx context.Context, w *wanted, find func(ctx context.Context, w *wanted, tell func(peer.AddrInfo))) {
	w.lookups++
	tell := func(info peer.AddrInfo) {
		select {
		case s.heard <- announcement{w, info}:
		case <-ctx.Done():
		}
	}
	s.wg.Go(func() {
		defer tell(peer.AddrInfo{})
		select {
		case s.lookups <- struct{}{}:
			defer func() { <-s.lookups }()
			find(ctx, w, tell)
		case <-ctx.Done():
		}
	})
}

// findAnnounced tells of the nodes that announce themselves under an operator's key.
func (s *search) findAnnounced(ctx context.Context, w *wanted, tell func(peer.AddrInfo)) {
	d, err := s.h.ready(ctx)
	if err != nil {
		return
	}
	key, err := foreign(operatorKey(s.h.Network(), w.operator))
	if err != nil {
		return
	}
	for info := range d.FindProvidersAsync(ctx, key, mostOfOne) {
		tell(info)
	}
	if ctx.Err() == nil {
		s.h.lookedUp.note(w.operator, s.h.Now())
	}
}

// findRecorded tells where the known nodes of an operator are by their own records.
func (s *search) findRecorded(ctx context.Context, w *wanted, tell func(peer.AddrInfo)) {
	for _, key := range w.known {
		id, err := peerOf(key)
		if err != nil {
			continue
		}
		if n, err := s.h.record(ctx, key); err == nil {
			tell(peer.AddrInfo{ID: id, Addrs: parseAddrs(id, slices.Concat(n.Addrs, n.Via))})
		}
	}
}

// lookUps remembers when operators' keys were looked up.
type lookUps struct {
	mu sync.Mutex
	at map[ident.PublicKey]time.Time
}

func (l *lookUps) note(operator ident.PublicKey, t time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.at == nil {
		l.at = make(map[ident.PublicKey]time.Time)
	}
	forgetOne(l.at, operator)
	l.at[operator] = t
}

func (l *lookUps) recently(operator ident.PublicKey, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	t, ok := l.at[operator]
	return ok && now.Sub(t).Abs() < lookedUpEvery
}
