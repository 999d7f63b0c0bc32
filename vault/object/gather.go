package object

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// errLate says that an answer was given up for another row's.
var errLate = errors.New("the holder is slower than others")

// errNoFaster says that a row's holder has lost its trial. That is not held against it.
var errNoFaster = errors.New("the holder is no faster than another")

// gathering fills k slots with k different rows of a segment, from as many holders
// at once. A slot whose holder fails or falls silent gets the next row that is left; a holder that is
// only slow must first lose a trial. Either is given up only for a row that was not tried yet; when none is left,
// those that were late, or failed in a way that may pass, get a second chance.
type gathering struct {
	r     *Reader
	t     *target
	pace  *pace.Answers
	size  int64 // of each answer
	aside int   // rows that the caller asks for itself, and adds to a shortage
	flow  *flow // unless nil, each request waits for its turn in it
	fetch func(ctx context.Context, slot, row int, dst []byte) error

	mu     sync.Mutex
	spare  []int // rows that were not tried yet, best first
	again  []int // rows that may be tried a second time
	second map[int]bool
	trial  chan struct{} // closed when the loser of the present trial can be asked again; nil without a trial
	rows   []int         // by slot
	short  shortage
	open   int  // slots that are still being filled
	failed bool // one of the others has stayed empty
}

// gather returns which row is in which slot. First names the row that each slot
// begins with, or -1 for none in particular; fetch brings a row for a slot to dst, and has
// ended when it returns. All that was started has ended when gather returns.
func (g *gathering) gather(ctx context.Context, first []int, slots [][]byte) ([]int, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	g.rows, g.second, g.short.t = make([]int, len(first)), map[int]bool{}, g.t
	for row := range g.t.n() {
		if g.t.node(row).IsZero() {
			g.short.add(fmt.Errorf("shard %d: %w", row, errNobody))
		}
	}
	g.open = len(first)
	var group sync.WaitGroup
	for slot, row := range first {
		group.Go(func() {
			if g.ends(g.fill(ctx, slot, row, slots[slot])) {
				cancel(ErrOutOfReach)
			}
		})
	}
	group.Wait()
	if err := context.Cause(ctx); err == ErrOutOfReach {
		return nil, &g.short
	} else if err != nil {
		return nil, err
	}
	return g.rows, nil
}

// ends notes the end of a slot, and reports whether the gathering has failed. The other slots are
// waited for while their answers could prove the segment lost.
func (g *gathering) ends(filled bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open--
	g.failed = g.failed || !filled
	spare := g.t.n() - g.t.k()
	return g.failed && (g.open == 0 || g.short.gone > spare || g.short.gone+g.open+g.aside <= spare)
}

// fill tries rows until one is in the slot, and returns false if none is left.
func (g *gathering) fill(ctx context.Context, slot, row int, dst []byte) bool {
	for ctx.Err() == nil {
		ok := row >= 0
		if !ok {
			if row, ok = g.next(); !ok {
				return false
			}
		}
		if g.try(ctx, slot, row, dst) {
			return true
		}
		row = -1
	}
	return true
}

// next returns the row to try next. The last one may be in a trial, whose end is then waited for.
func (g *gathering) next() (int, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.trial != nil && len(g.spare) == 0 {
		over := g.trial
		g.mu.Unlock()
		<-over
		g.mu.Lock()
	}
	from := &g.spare
	if len(*from) == 0 {
		from = &g.again
	}
	if len(*from) == 0 {
		return 0, false
	}
	row := (*from)[0]
	*from = (*from)[1:]
	return row, true
}

// mayGiveUp reports whether there is another row to take the place of a late one.
func (g *gathering) mayGiveUp(row int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	hasSpare := len(g.spare) > 0 || g.trial != nil
	return hasSpare && !g.second[row]
}

// try reports whether a row, or one that has outrun it, is in the slot.
func (g *gathering) try(ctx context.Context, slot, row int, dst []byte) bool {
	q := g.ask(ctx, &download{slot: slot, row: row, dst: dst, flow: g.flow})
	for {
		select {
		case <-q.slow:
			q = g.challenge(ctx, q, dst)
		case <-q.done:
			if q.err != nil {
				g.settle(ctx, q)
				return false
			}
			if &q.dst[0] != &dst[0] {
				copy(dst, q.dst)
			}
			g.r.health.succeeded(g.t.node(q.row))
			g.mu.Lock()
			g.rows[slot] = q.row
			g.mu.Unlock()
			return true
		}
	}
}

// challenge gives a spare row a trial against a slow download, if one may begin. One that outpaces the download need not
// wait for the reader's other trials. It returns the download that goes on.
func (g *gathering) challenge(ctx context.Context, slow *download, slot []byte) *download {
	var challenger *download
	begin := func(suits func(row int) bool) (pace.Download, bool) {
		row, ok := g.beginTrial(suits)
		if !ok {
			return pace.Download{}, false
		}
		dst := slot
		if &slow.dst[0] == &slot[0] {
			dst = make([]byte, len(slot))
		}
		challenger = g.ask(ctx, &download{slot: slow.slot, row: row, dst: dst})
		return challenger.progress, true
	}
	faster, won := g.r.outpacing(g.t, slow.row, slow.progress.Meter), false
	if len(faster) == 0 {
		won = g.pace.Try(slow.progress, func() (pace.Download, bool) { return begin(func(int) bool { return true }) })
	} else if rival, ok := begin(func(row int) bool { return slices.Contains(faster, row) && !slices.Contains(slow.outrun, row) }); ok {
		won, slow.outrun = pace.Race(rival, slow.progress), append(slow.outrun, challenger.row)
	}
	if challenger == nil {
		return slow
	}
	defer g.endTrial()
	if won {
		slow.end(errLate)
		g.settle(ctx, slow)
		return challenger
	}
	challenger.end(errNoFaster)
	g.settle(ctx, challenger)
	return slow
}

// beginTrial takes the first spare row that suits. If there is one, the caller calls endTrial.
func (g *gathering) beginTrial(suits func(row int) bool) (row int, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	at := slices.IndexFunc(g.spare, suits)
	if at < 0 || g.trial != nil {
		return 0, false
	}
	row, g.spare, g.trial = g.spare[at], slices.Concat(g.spare[:at], g.spare[at+1:]), make(chan struct{})
	return row, true
}

func (g *gathering) endTrial() {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.trial)
	g.trial = nil
}

// settle takes in a download that has ended, and whose row is in no slot.
func (g *gathering) settle(ctx context.Context, q *download) {
	node, isLate := g.t.node(q.row), errors.Is(q.cause, errLate)
	switch {
	case ctx.Err() != nil: // another slot's failure, or the caller's wish
	case q.err == nil || errors.Is(q.cause, errNoFaster):
		g.mu.Lock()
		defer g.mu.Unlock()
		g.spare = append(slices.Clip(g.spare), q.row)
	default:
		g.r.health.failed(node)
		if !isLate {
			g.r.fault(node, g.t.ref(q.row), q.err)
		}
		g.note(q.row, q.err, isLate)
	}
}

// note decides whether a row is worth a second try.
func (g *gathering) note(row int, err error, late bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.second[row] && (late || passing(err)) {
		g.second[row] = true
		g.again = append(g.again, row)
		return
	}
	g.short.add(fmt.Errorf("shard %d: %w", row, err))
}

// passing reports whether the same request may go well a moment later.
func passing(err error) bool {
	return errors.Is(err, rpc.ErrBroken) || errors.Is(err, shardrpc.ErrBusy)
}
