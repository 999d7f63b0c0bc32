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
)

// This file holds the rule of which holders send a long segment. Where their uplinks are the limit, k rows
// would leave the other holders idle. So the segment is fetched in stripes, each from the k holders that have
// the least to send. On a fast line whole data rows are fetched instead, which need no decoding.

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

	mu   sync.Mutex
	owed map[ident.PublicKey]int // pieces that a node was asked for
}

func newStripes() *stripes {
	return &stripes{turn: make(chan struct{}, 1), slots: make(chan struct{}, stripesAtOnce), owed: map[ident.PublicKey]int{}}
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
	first, spare := s.choose()
	answered := make([]func(), len(first))
	for slot, row := range first {
		answered[slot] = sync.OnceFunc(func() { s.r.stripes.answered(s.t.node(row)) })
		defer answered[slot]()
	}
	g := &gathering{r: s.r, t: s.t, pace: s.r.rangePace, size: c.to - c.from, spare: spare, flow: &s.r.flow}
	g.fetch = func(ctx context.Context, slot, row int, dst []byte) error {
		if row == first[slot] {
			defer answered[slot]()
		}
		return s.r.fetchColumns(ctx, s.t, row, c.from, dst)
	}
	rows, err := g.gather(ctx, first, s.t.slots(s.buf, c))
	if err != nil {
		return err
	}
	rebuilt, err := s.r.arrange(s.t, s.buf, rows, c)
	s.note(first, rows, rebuilt)
	return err
}

// choose returns a row for each slot, of the holders that owe the least, and the other good rows. Data rows
// win a tie, and go into their own slots.
func (s *striping) choose() (first, spare []int) {
	shared, k := s.r.stripes, s.t.k()
	shared.mu.Lock()
	defer shared.mu.Unlock()
	rows := slices.SortedFunc(slices.Values(s.good), func(a, b int) int {
		return cmp.Or(cmp.Compare(shared.owed[s.t.node(a)], shared.owed[s.t.node(b)]), cmp.Compare(a, b))
	})
	chosen := slices.Sorted(slices.Values(rows[:k]))
	parity := k - 1
	for slot := range k {
		row := slot
		if !slices.Contains(chosen, slot) {
			row, parity = chosen[parity], parity-1
		}
		first = append(first, row)
		shared.owed[s.t.node(row)]++
	}
	return first, rows[k:]
}

func (s *stripes) answered(node ident.PublicKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owed[node]--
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
