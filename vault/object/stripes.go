package object

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// This file holds the rule of which holders send a long segment. Where their uplinks are the limit, k rows
// would leave the other holders idle. So the segment is fetched in stripes, each from the k holders that would
// send it soonest. On a fast line whole data rows are fetched instead, which need no decoding.

const (
	stripeWidth   = 512 << 10 // bytes of each row
	stripesAtOnce = 8
	fastRate      = 40 << 20 // bytes a second, of the whole line
)

// stripes is what the stripes of all segments of a reader share.
type stripes struct {
	fast  atomic.Bool   // the last long segment came at fastRate
	turn  chan struct{} // held by the segment whose stripes are being begun, so that segments end in order
	slots chan struct{} // one is held by each stripe under way

	speeds pace.Speeds

	mu       sync.Mutex
	answered chan struct{} // closed and replaced when a request ends
}

func newStripes() *stripes {
	return &stripes{turn: make(chan struct{}, 1), slots: make(chan struct{}, stripesAtOnce), answered: make(chan struct{})}
}

// mayStripe reports whether the line's rate decides how a segment is fetched.
func (r *Reader) mayStripe(t *target) bool {
	return r.stripes != nil && t.row > longRow
}

// measure begins to take the line's rate; done ends it.
func (s *stripes) measure(l Line) (done func()) {
	begun, before := time.Now(), l.Received()
	return func() { s.fast.Store(float64(l.Received()-before) >= fastRate*time.Since(begun).Seconds()) }
}

// errFastLine says that the line has turned out to be fast while a segment waited for its turn.
var errFastLine = errors.New("no stripes are needed")

// striping is the fetch of one segment in stripes.
type striping struct {
	r   *Reader
	t   *target
	buf []byte

	// Under the lock of the stripes.
	good    []int // rows in good repute that have not failed or been late here; at least k
	rebuilt []int // data rows of which a part was decoded
}

// fetch fills the buffer with the data rows. Each piece is verified against its row's CID, and each row
// with a decoded part is hashed in the end.
func (s *striping) fetch(ctx context.Context) error {
	shared := s.r.stripes
	if !send(ctx, shared.turn) {
		return context.Cause(ctx)
	}
	if shared.fast.Load() {
		<-shared.turn
		return errFastLine
	}
	group, running := errgroup.WithContext(ctx)
	off, measured := int64(0), shared.measure(s.r.cfg.Line)
	for ; off < s.t.row && send(running, shared.slots); off += stripeWidth {
		columns := span{off, min(off+stripeWidth, s.t.row)}
		group.Go(func() error {
			defer func() { <-shared.slots }()
			return s.stripe(running, columns)
		})
	}
	if off > stripesAtOnce*stripeWidth { // some have ended
		measured()
	}
	<-shared.turn
	if err := group.Wait(); err != nil || off < s.t.row {
		return cmp.Or(err, context.Cause(ctx))
	}
	return s.r.checkRebuilt(s.t, s.buf, s.rebuilt)
}

// send takes a place in a channel, and returns false if the context ends first.
func send(ctx context.Context, places chan<- struct{}) bool {
	select {
	case places <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *striping) stripe(ctx context.Context, c span) error {
	first, spare, ended := s.choose(ctx, c.to-c.from)
	if first == nil {
		return context.Cause(ctx)
	}
	for _, end := range ended {
		defer end(false)
	}
	g := &gathering{r: s.r, t: s.t, pace: s.r.rangePace, size: c.to - c.from, spare: spare, flow: &s.r.flow}
	g.fetch = func(ctx context.Context, slot, row int, dst []byte) error {
		end := ended[slot]
		if row != first[slot] {
			end = s.r.stripes.ask(s.t.node(row), g.size)
		}
		err := s.r.fetchColumns(ctx, s.t, row, c.from, dst)
		end(err == nil)
		return err
	}
	rows, err := g.gather(ctx, first, s.t.slots(s.buf, c))
	if err != nil {
		return err
	}
	rebuilt, err := s.r.arrange(s.t, s.buf, rows, c)
	s.note(first, rows, rebuilt)
	return err
}

// choose returns a row for each slot with what ends its request, and the other good rows. Data rows go into their own
// slots. It returns nil if ctx ends while it waits for holders to show their speed.
func (s *striping) choose(ctx context.Context, size int64) (first, spare []int, ended []func(came bool)) {
	shared, k := s.r.stripes, s.t.k()
	shared.mu.Lock()
	defer shared.mu.Unlock()
	rows, ready := s.ranked(size)
	for ; !ready; rows, ready = s.ranked(size) {
		if !shared.awaitAnswer(ctx) {
			return nil, nil, nil
		}
	}
	chosen := slices.Sorted(slices.Values(rows[:k]))
	parity := k - 1
	for slot := range k {
		row := slot
		if !slices.Contains(chosen, slot) {
			row, parity = chosen[parity], parity-1
		}
		first, ended = append(first, row), append(ended, shared.ask(s.t.node(row), size))
	}
	return first, rows[k:], ended
}

// ranked returns the good rows, the soonest first, and whether the first k may be asked now. Data rows win a tie.
//
// SPEC: A holder gets a second stripe only when it has sent its first.
func (s *striping) ranked(size int64) (rows []int, ready bool) {
	prospects := make([]pace.Prospect, s.t.n())
	for _, row := range s.good {
		prospects[row] = s.r.stripes.speeds.Prospect(s.t.node(row), size)
		if s.r.isNear(s.t, row) {
			prospects[row].Takes, prospects[row].Unproved = -1, false
		}
	}
	rows = slices.SortedFunc(slices.Values(s.good), func(a, b int) int {
		return cmp.Or(cmp.Compare(prospects[a].Takes, prospects[b].Takes), cmp.Compare(prospects[a].Owed, prospects[b].Owed), cmp.Compare(a, b))
	})
	return rows, !slices.ContainsFunc(rows[:s.t.k()], func(row int) bool { return prospects[row].Unproved })
}

// ask notes a request for a piece. Only the first call of ended counts, and it must be made without the lock.
func (s *stripes) ask(node ident.PublicKey, size int64) (ended func(came bool)) {
	end := s.speeds.Ask(node, size)
	var once sync.Once
	return func(came bool) {
		once.Do(func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			end(came)
			close(s.answered)
			s.answered = make(chan struct{})
		})
	}
}

// awaitAnswer releases the lock until a request has ended. It reports false if ctx ends first.
func (s *stripes) awaitAnswer(ctx context.Context) bool {
	answered := s.answered
	s.mu.Unlock()
	defer s.mu.Lock()
	select {
	case <-answered:
		return true
	case <-ctx.Done():
		return false
	}
}

// note takes in which rows a stripe has asked for, got and decoded.
func (s *striping) note(asked, got, rebuilt []int) {
	s.r.stripes.mu.Lock()
	defer s.r.stripes.mu.Unlock()
	for _, row := range asked {
		if !slices.Contains(got, row) && len(s.good) > s.t.k() {
			s.good = slices.DeleteFunc(s.good, func(r int) bool { return r == row })
		}
	}
	s.rebuilt = slices.Compact(slices.Sorted(slices.Values(append(s.rebuilt, rebuilt...))))
}
