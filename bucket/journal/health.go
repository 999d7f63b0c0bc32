package journal

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/store/logs"
)

const (
	// Lease is how long a writer's reads count as fresh after enough holders have shown no fence.
	Lease = 10 * time.Second
	// Ping is how often a writer asks each holder.
	Ping = 2 * time.Second

	stallTime = 3 * time.Second // without progress, while too many holders fail
)

// ping asks a holder for its fence and its room.
func (w *Writer) ping(ctx context.Context, b *bench, q *queue) {
	query := w.pingQuery()
	for wait := time.Duration(0); q.awaitPing(ctx, wait); {
		sent := time.Now()
		asking, request := pace.StartRequest(ctx, 0, Lease)
		w.mu.Lock()
		taken := q.taken
		query.Writer, q.asking = !w.givesWay(b), request
		w.mu.Unlock()
		listing, err := q.holder.List(asking, query)
		if err != nil {
			request.End()
			wait = Ping / 2
			continue
		}
		took := time.Since(sent)
		wait = Ping - took
		w.mu.Lock()
		request.End() // under the lock, so that the holder never seems silent in between
		q.trip = min(q.trip, took)
		if query.Writer {
			q.noteRoom(taken, listing)
		}
		q.heard = time.Now()
		q.fenced, q.abandoned = listing.Fenced >= w.cfg.Epoch, listing.Abandoned >= w.cfg.Epoch
		// SPEC: Such a call renews no lease, because a successor would not wait for it.
		if q.keepsEpoch() && query.Writer {
			w.confirm(b, q, sent)
		}
		w.reviewNeeds()
		w.review()
		w.mu.Unlock()
	}
}

// awaitPing is pause, and ends early if the holder's room is in doubt.
func (q *queue) awaitPing(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-q.askNow:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// givesWay reports whether the holders are to think the writer gone. The lock is held.
//
// SPEC: A writer of a pair whose lease has run out, and which too few rows answer, asks the holders only as a reader.
func (w *Writer) givesWay(b *bench) bool {
	lapsed := time.Since(*w.lease.Load()) > Ping
	return w.cfg.GivesWay && lapsed && !b.Enough(func(row int) bool { return b.queues[row].answers() })
}

// answers reports whether the holder is there. That renews no lease: on a slow line, a ping waits behind the records.
//
// SPEC: A holder **answers** for ten seconds after its last answer, and while a question to it is carried.
func (q *queue) answers() bool { return time.Since(q.heard) < Lease || q.asking.IsCarried() }

// keepsEpoch reports whether the epoch goes on at the holder.
func (q *queue) keepsEpoch() bool { return !q.fenced && !q.abandoned }

// confirm notes that a holder had no fence at some time after sent. The lock is held.
//
// SPEC: A view is **fresh** while enough rows have shown no fence in answer to a call that was sent in the last ten seconds.
func (w *Writer) confirm(b *bench, q *queue, sent time.Time) {
	q.heard = time.Now()
	if sent.After(q.confirmed) {
		q.confirmed = sent
	}
	for _, o := range b.queues {
		until := o.confirmed.Add(Lease)
		if until.After(*w.lease.Load()) && b.Enough(func(row int) bool { return !b.queues[row].confirmed.Before(o.confirmed) }) {
			w.lease.Store(&until)
		}
	}
}

// Fresh reports whether no successor can have acknowledged anything yet. It also asks the wall clock,
// because the monotonic one may stand still while the machine sleeps.
func (w *Writer) Fresh() bool {
	now, until := time.Now(), *w.lease.Load()
	return now.Before(until) && now.Round(0).Before(until.Round(0))
}

// AwaitFresh waits until Fresh is true, but no longer than a lease.
func (w *Writer) AwaitFresh(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, Lease)
	defer cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.await(ctx, w.Fresh) // Fresh tells the caller
}

// Confirm returns nil once Fresh is true. It returns ErrStalled if that takes longer than a lease, or if writes stall.
func (w *Writer) Confirm(ctx context.Context) error {
	if w.Fresh() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, Lease)
	defer cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.await(ctx, func() bool { return w.Fresh() || w.Refusal() != nil }) // Fresh decides
	if !w.Fresh() {
		return ErrStalled
	}
	return nil
}

// Refusal returns what a write would be refused with now: ErrStalled, logs.ErrFull, ErrClosed or nil.
func (w *Writer) Refusal() error { return *w.refusal.Load() }

func (w *Writer) watch(ctx context.Context) {
	for bg.Sleep(ctx, time.Second) {
		w.mu.Lock()
		w.acknowledge()
		w.review()
		w.mu.Unlock()
	}
}

// review brings the refusal up to date, and wakes all that wait. The lock is held.
func (w *Writer) review() {
	was, is := w.Refusal(), w.obstacle()
	if was == nil && is != nil {
		close(w.halted)
	} else if was != nil && is == nil {
		w.halted = make(chan struct{})
	}
	w.refusal.Store(&is)
	w.broadcast()
}

// obstacle returns why writes are refused. A lease that has run out is no reason by itself, since the holders enforce the fence.
//
// SPEC: Writes need no lease: a record is acknowledged only when enough rows have taken it, and a fenced holder takes none.
func (w *Writer) obstacle() error {
	if w.failure != nil {
		return w.failure
	}
	serves := func(row int) bool { return w.bench.queues[row].answers() && w.bench.queues[row].keepsEpoch() }
	if time.Since(*w.lease.Load()) > Ping && !w.bench.Enough(serves) {
		return ErrStalled
	}
	waited := time.Since(w.progress)
	if len(w.flight) == 0 || waited < stallTime {
		return nil
	}
	b := w.flight[0]
	could := func(excused error) bool {
		return b.log.bench.Enough(func(row int) bool {
			failing := b.log.bench.queues[row].failing
			return b.isOn(row) || !b.log.out[row] && (failing == nil || errors.Is(failing, excused))
		})
	}
	switch {
	case b.log.bench.Enough(b.isOnItsWay), could(nil) && waited < timeFor(recordSize(b.log.Code, b.sealed)+joinedAppend/4):
		return nil
	case !could(nil) && could(logs.ErrFull):
		return logs.ErrFull
	}
	return ErrStalled
}

// isOnItsWay reports whether a holder has its row of a record in flight, or is being sent it. An append has its own time limit.
func (b *Batch) isOnItsWay(row int) bool {
	q := b.log.bench.queues[row]
	isNext := len(q.pieces) > 0 && q.pieces[0].log == b.log && q.pieces[0].offset == int64(b.Offset)
	isSent := isNext && q.failing == nil
	return b.isOn(row) || isSent
}

// Status is how a Writer is doing.
type Status struct {
	Records     uint64    // that have become durable
	Uncommitted int64     // durable bytes in the data rows of open logs
	Since       time.Time // when the oldest open log began; zero if there is none
	Behind      []Lag
	Silent      []ident.PublicKey // seated nodes that have not answered within a lease
	Gaps        []ident.PublicKey // nodes that answer, and lack part of an open log for good
	Leavers     []ident.PublicKey // nodes that have refused an append to an open log because they are leaving

	Fenced  bool // more holders than may lie say that the epoch has ended
	Stuck   bool // writes are refused, and enough holders answer for a restart
	Leaving bool // a seated node takes no more appends
	Tight   bool // content is refused, because only the reserve is left

	Abandoned bool // a seated node takes appends only of a new epoch
}

// Lag says how many durable bytes of open logs a seat lacks.
type Lag struct {
	Seat
	Row   int
	Bytes int64
}

// Status returns the present state.
func (w *Writer) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := Status{Records: w.records, Tight: w.tight()}
	for _, b := range w.benches {
		s.Fenced = s.Fenced || b.operators(func(row int) bool { return b.queues[row].fenced }) > b.Faults
		for row, q := range b.queues {
			lag, hasGap := Lag{Seat: b.Seats[row], Row: row}, false
			for _, l := range w.logs {
				if l.bench == b {
					lag.Bytes += max(0, l.durable-l.acked[row])
					hasGap = hasGap || l.out[row]
				}
			}
			if hasGap && q.answers() {
				s.Gaps = append(s.Gaps, lag.Node)
			}
			if lag.Bytes > 0 {
				s.Behind = append(s.Behind, lag)
			}
			if b == w.bench && q.holder != nil && !q.answers() {
				s.Silent = append(s.Silent, lag.Node)
			}
			if b == w.bench && q.abandoned {
				s.Abandoned = true
			}
			if errors.Is(q.failing, logs.ErrLeaving) {
				s.Leavers, s.Leaving = append(s.Leavers, lag.Node), s.Leaving || b == w.bench
			}
		}
	}
	for _, l := range slices.Backward(w.logs) {
		s.Since, s.Uncommitted = l.since, s.Uncommitted+l.durable*int64(l.Code.K)
	}
	s.Stuck = w.Refusal() != nil && !slices.ContainsFunc(w.benches, func(b *bench) bool { return b.Judge(b.worstAnswer) == Undecided })
	return s
}

func (b *bench) worstAnswer(row int) Answer {
	if b.queues[row].answers() {
		return GoesOn
	}
	return Unheard
}

// Locate returns the code and the rows of an open log.
func (w *Writer) Locate(log uint64) (code erasure.Code, rows []Row) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.logs) == 0 || log-w.logs[0].number >= uint64(len(w.logs)) {
		return code, nil
	}
	l := w.logs[log-w.logs[0].number]
	for i, q := range l.bench.queues {
		if l.acked[i] > 0 {
			name := logs.Name{Lane: w.cfg.Key.Public(), Epoch: w.cfg.Epoch, Number: log, Row: i}
			rows = append(rows, Row{Index: i, Size: l.acked[i], Health: &q.health, Read: reading(q.holder, name)})
		}
	}
	return l.Code, rows
}
