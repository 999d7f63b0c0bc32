package object

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// stages is a delivery that may send once: first the sources get their rows, then the builders are asked. A row
// that is not built, for whatever reason, is sent as any other, so nothing here decides what is stored.
// A nil one builds nothing.
type stages struct {
	d       *delivery
	up      *uplink
	sources []shardrpc.Source
	built   []int // rows that wait for the sources; none if the stages only measure the line
	bytes   int   // of the rows that could be built

	begun time.Time
	sent  int64         // what had left this machine then
	over  chan struct{} // closed when the sources have their rows, or are no longer waited for
	end   func()        // closes it, and passes the turn on

	mu      sync.Mutex
	arrived map[int]bool  // rows of sources
	took    time.Duration // by the slowest of them
	far     bool          // one of them is on another machine
}

// sourceLook is how often the sources' rows are looked at.
const sourceLook = 250 * time.Millisecond

// stage plans a delivery to these nodes, and waits for its turn if rows are to be built.
func (d *delivery) stage(ctx context.Context, nodes []ident.PublicKey) *stages {
	up, k, row := d.w.uplink, d.w.cfg.Code.K, len(d.s.rows[0])
	if up == nil || k > shardrpc.MaxSources || k*row < leastOnce || k*row > shardrpc.MaxBuildFor {
		return nil
	}
	usable := slices.Clone(nodes)
	for i, node := range nodes {
		if d.s.batch.targets.gone(node) || d.w.cfg.Refusals.Refused(node) || d.w.cfg.Stragglers.PassedOver(node) {
			usable[i] = ident.PublicKey{}
		}
	}
	select {
	case up.turn <- struct{}{}:
	case <-ctx.Done():
		return nil
	}
	pass := sync.OnceFunc(func() { <-up.turn })
	sources, built := up.roles(usable, k)
	s := &stages{
		d: d, up: up, sources: sources, bytes: len(built) * row,
		begun: time.Now(), sent: d.w.cfg.Line.Sent(), over: make(chan struct{}), arrived: map[int]bool{},
	}
	s.end = sync.OnceFunc(func() { close(s.over); pass() })
	if _, worth := up.worth(s.bytes); worth && len(built) > 0 {
		s.built = built
	} else {
		pass()
	}
	return s
}

// watch returns when the first stage is over, and ends it if a source is late.
func (s *stages) watch(ctx context.Context) {
	if s == nil || len(s.built) == 0 {
		return
	}
	defer s.end()
	look := time.NewTicker(sourceLook)
	defer look.Stop()
	for !s.sourceIsLate() {
		select {
		case <-look.C:
		case <-s.over:
			return
		case <-ctx.Done():
			return
		}
	}
}

// sourceIsLate shuns a source that is far behind another. If only sources on this machine are ahead, it shuns
// those instead: they set no pace, and builders would read their rows over this machine's uplink.
func (s *stages) sourceIsLate() (late bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, from := range s.sources {
		meter := s.d.meterOf(from.Row)
		if meter.Age() < s.up.late(s.took) {
			continue
		}
		late = true
		switch {
		case meter.IsFar() && !s.far:
			s.shunArrived()
		case s.took > 0:
			s.up.shun(from.Node)
		}
	}
	return late
}

// shunArrived is for a caller that holds the lock.
func (s *stages) shunArrived() {
	for _, from := range s.sources {
		if s.arrived[from.Row] {
			s.up.shun(from.Node)
		}
	}
}

// note is told how an attempt to send a row, or all of them, has ended.
func (s *stages) note(o outcome) {
	if s == nil {
		return
	}
	i := slices.IndexFunc(s.sources, func(from shardrpc.Source) bool { return from.Row == o.shard })
	if i < 0 {
		return
	}
	if o.err != nil || o.node != s.sources[i].Node {
		s.end()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.arrived[o.shard], s.took = true, max(s.took, o.sent.Took, 1)
	s.far = s.far || o.sent.Far
	if len(s.arrived) == len(s.sources) {
		rows := int64(len(s.sources) * len(s.d.s.rows[0]))
		s.up.measured(max(rows, s.d.w.cfg.Line.Sent()-s.sent), time.Since(s.begun), s.took)
		s.end()
	}
}

// build reports whether a node has built its row. It returns false at once for a row that is to be sent.
func (s *stages) build(ctx context.Context, row int, node ident.PublicKey) bool {
	if s == nil || !slices.Contains(s.built, row) {
		return false
	}
	<-s.over
	s.mu.Lock()
	ready := len(s.arrived) == len(s.sources)
	s.mu.Unlock()
	limit, worth := s.up.worth(s.bytes)
	if !ready || !worth {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := s.up.Build(ctx, node, shardrpc.Build{Nonce: s.d.s.batch.Nonce, Index: row, Descriptor: s.d.s.descriptor, Sources: s.sources})
	if err != nil {
		s.up.shun(node)
	}
	return err == nil
}

// shared returns how long a row would have taken beside all rows of all segments in flight. Sources have the
// line to themselves, and rows that are sent after all must not look stalled beside them.
func (s *stages) shared(took time.Duration) time.Duration {
	if s == nil || len(s.built) == 0 {
		return took
	}
	c := s.d.w.cfg
	return took * time.Duration(c.InFlight*c.Code.N) / time.Duration(c.Code.N-len(s.built))
}
