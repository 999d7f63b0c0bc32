package tablestore

import (
	"context"
	"errors"
	"sync"
	"time"

	"holdfast/internal/bg"
)

// This file holds the rule by which the table at the start of a month gets a commit of its own, the opening state.
// Every transaction passes it, so no way of writing can come first.

// openingTime is how long the first writes of a month wait for its opening state.
const openingTime = 10 * time.Second

// errUnopened says that a transaction has not begun, because the month has no opening state yet.
var errUnopened = errors.New("the month has no opening state yet")

// monthOf returns the start of a time's month in UTC, in milliseconds.
func monthOf(t time.Time) int64 {
	year, month, _ := t.UTC().Date()
	return time.Date(year, month, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

// markOpening takes the month in which the commit's last log was ended. No later transaction is dated before that month.
//
// SPEC: An **opening state** has every transaction from before its month, and no later one.
func (m *manifest) markOpening(month int64) {
	m.Opens = 0
	if 0 < m.Time && m.Time < month {
		m.Opens = month
	}
}

// isOpening reports whether a commit is an opening state of the month in which it was certified.
func (h head) isOpening() bool { return h.Opens == monthOf(h.Commit.Time) }

// gate delays the first transactions of one month.
type gate struct {
	month  int64
	lifted chan struct{}
	lift   func()
}

func (g *gate) isLifted() bool {
	select {
	case <-g.lifted:
		return true
	default:
		return false
	}
}

// mayBegin returns errUnopened if a transaction of some time must wait at the epoch's gate. The journal is locked.
//
// SPEC: With monthly and yearly states, the first transaction of a month waits for an opening state, and for at most ten seconds.
func (e *epoch) mayBegin(at int64) error {
	month := monthOf(time.UnixMilli(at))
	isFirst := 0 < e.pending.Time && e.pending.Time < month
	if !isFirst || !e.store.terms.Load().LongPast || e.ending.Load() {
		return nil
	}
	g := e.gate.Load()
	if g == nil || g.month != month {
		g = &gate{month: month, lifted: make(chan struct{})}
		g.lift = sync.OnceFunc(func() { close(g.lifted) })
		time.AfterFunc(openingTime, g.lift)
		e.gate.Store(g)
		signal(e.gated)
	}
	if g.isLifted() {
		return nil
	}
	return errUnopened
}

// awaitGate follows errUnopened.
func (e *epoch) awaitGate(ctx context.Context) error {
	select {
	case <-e.gate.Load().lifted:
		return nil
	case <-e.life.Done():
		return errRestarted
	case <-ctx.Done():
		return ctx.Err()
	}
}

// openMonths commits an opening state for each gate, and then lifts it. It returns when ctx ends.
func (e *epoch) openMonths(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.gated:
		}
		g := e.gate.Load()
		e.openMonth(ctx, g)
		g.lift()
	}
}

// openMonth gives up at the first failure. What it has planned by then is finished and reported like any other commit.
func (e *epoch) openMonth(ctx context.Context, g *gate) {
	s := e.store
	opened := func() bool { h := s.current(); return h.Opens == g.month && h.isOpening() }
	for !g.isLifted() {
		// No write may fall into the second that names the state. By its end the members' month has begun too.
		if h := s.current(); h.Opens == g.month {
			bg.Sleep(ctx, min(h.firstSecond().Sub(s.ledger.Now())+time.Second, openingTime))
		}
		if opened() {
			return
		}
		err := e.inTurn(ctx, func(ctx context.Context) error {
			if opened() || e.ending.Load() {
				return ctx.Err()
			}
			return e.commitOpening(ctx)
		})
		if err != nil || e.ending.Load() {
			return
		}
	}
}

// commitOpening finishes the planned commit, or else makes one without a run. It ends the log before it asks the members,
// so the state stays exact however long they take. The turn is held.
func (e *epoch) commitOpening(ctx context.Context) (err error) {
	defer func() { e.hurried, e.owed = false, true }()
	if e.hurried = true; e.planned == nil {
		if e.planned, err = e.plan(ctx); err != nil {
			return refused(err)
		}
	}
	el, err := e.sync(ctx)
	if err == nil {
		err = e.catchUp(el)
	}
	if err != nil || e.planned == nil {
		return err
	}
	return e.finish(ctx, el, false)
}
