package tablestore

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store/logs"
)

// commit makes a commit with all transactions so far. The last one names no seats. The turn is held.
func (e *epoch) commit(ctx context.Context, last bool) (err error) {
	s := e.store
	defer func() {
		if err != nil && ctx.Err() == nil {
			s.counters.failures.Add(1)
			s.note(fmt.Errorf("a commit has failed, and will be repeated: %w", err))
		}
	}()
	el, err := e.sync(ctx)
	if err != nil {
		return err
	}
	if err := e.catchUp(el); err != nil {
		return err
	}
	// What was planned is finished first, so that a failing ledger does not make the writer store run after run.
	if e.planned != nil {
		if err := e.finish(ctx, el, false); err != nil {
			return err
		}
	}
	for again := true; again; {
		before := e.seating.Load()
		if e.planned, err = e.plan(ctx); err != nil {
			return refused(err)
		}
		if err := e.finish(ctx, el, last); err != nil {
			return err
		}
		again = e.seating.Load() != before && len(s.current().Seatings) > 1 && ctx.Err() == nil // to drop the old seats
	}
	if runs := s.current().Runs; len(runs) > 0 && runs[0].Upto > stayListed {
		if err := e.offLane(func() error { return s.local.dropChanged(runs[0].Upto - stayListed) }); err != nil {
			return err
		}
	}
	s.note(nil)
	return nil
}

// catchUp takes in a commit of this process that became final although its outcome was unknown.
func (e *epoch) catchUp(el election) error {
	own, current := el.lanes[e.store.lane()], e.store.current()
	if own.newest.Height >= current.Commit.Height {
		e.after = own.newest.Entry
	}
	if own.head.Commit.Height <= current.Commit.Height {
		return nil
	}
	if own.head.Writer != e.store.id {
		return fmt.Errorf("%w: another process of this device", ErrOtherWriter)
	}
	e.adopt(own.head)
	return nil
}

// plan writes what a commit needs into the journal, and ends the log.
func (e *epoch) plan(ctx context.Context) (*manifest, error) {
	s, m := e.store, e.store.current().manifest
	if err := e.mapLogs(ctx, m.End.Log); err != nil {
		return nil, err
	}
	covers := e.scales.put.Load()
	at, err := e.settle(ctx)
	if err != nil {
		return nil, err
	}
	if m.Notice, err = s.noticeRow(ctx); err != nil {
		return nil, err
	}
	if err := e.offLane(func() error { return e.writeRuns(ctx, &m, at) }); err != nil {
		return nil, err
	}
	month := monthOf(s.ledger.Now())
	if m.End, err = e.journal.EndLog(ctx); err != nil {
		return nil, err
	}
	m.Time, m.Keys = s.local.durable.Load().Time, s.ownKeys()
	m.markOpening(month)
	m.Peak, e.covers = m.Peak.with(e.scales.weight(), s.ledger.Now(), s.terms.Load().Retention), covers
	m.Peak.Now = s.local.saved.Load().Rows
	holdsRun := map[uint64]bool{}
	for _, r := range m.Runs {
		chunks, _ := r.chunks() // they were parsed or made here
		for _, c := range chunks {
			holdsRun[c.Log] = true
		}
	}
	// SPEC: `logs` has every log of these two steps.
	m.Logs = slices.DeleteFunc(slices.Clone(m.Logs), func(l closedLog) bool { return !holdsRun[l.Number] && l.Number < m.Replay.Log })
	return &m, nil
}

// settle saves all transactions so far in the local file, and returns its state.
func (e *epoch) settle(ctx context.Context) (mark, error) {
	err := e.journal.Flush(ctx)
	if err == nil {
		err = e.store.local.save()
	}
	return e.store.local.saved.Load().Mark, err
}

// mapLogs gives a row to exactly those committed logs that a row or an upload needs. Any later row names one of
// these, or a log that is still open.
func (e *epoch) mapLogs(ctx context.Context, firstOpen uint64) error {
	return e.holding(ctx, e.mapping, func(ctx context.Context) error {
		e.mappedBelow = firstOpen
		return e.mapNeeded(ctx, firstOpen)
	})
}

// SPEC: The pins are read before the rows, so an upload that ends in between is counted as one or the other.
func (e *epoch) mapNeeded(ctx context.Context, firstOpen uint64) error {
	s, pinned := e.store, e.store.pins.logs()
	if _, err := e.settle(ctx); err != nil {
		return err
	}
	needed, err := s.local.live()
	if err != nil {
		return err
	}
	for _, log := range pinned {
		needed[log] = 0
	}
	mapped, err := s.mappedLogs()
	if err != nil {
		return err
	}
	var changes []*change
	for _, l := range mapped {
		if _, ok := needed[l.Number]; !ok {
			s.remember(l)
			changes = append(changes, &change{Row: table.Row{Key: logKey(l.Number)}, gone: true})
		}
		delete(needed, l.Number)
	}
	for _, number := range slices.Sorted(maps.Keys(needed)) {
		if l, ok := s.closedLog(number); ok {
			changes = append(changes, &change{Row: l.row()})
		} else if number < firstOpen {
			s.log.Error("a row names content that no commit has", "log", number)
		}
	}
	for some := range slices.Chunk(changes, 10_000) {
		err := e.transact(ctx, journal.RoomForVital, e.lastTime, func(t table.Tx) error {
			for _, c := range some {
				t.(*tx).add(c)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// mappedLogs returns the logs that have a row.
func (r *replica) mappedLogs() (all []closedLog, err error) {
	v, err := r.local.view(nil)
	if err != nil {
		return nil, err
	}
	defer v.close()
	v.internal = true
	for row, err := range v.Scan([]byte(logPrefix)) {
		if err != nil || !bytes.HasPrefix(row.Key, []byte(logPrefix)) {
			return all, err
		}
		l, err := parseLogRow(row)
		if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}

// finish closes the logs of the planned commit and offers it, with new seats if there are better ones.
func (e *epoch) finish(ctx context.Context, el election, last bool) error {
	s, m, present := e.store, *e.planned, *e.seating.Load()
	proposed := e.takeMove()
	defer e.endMove(proposed)
	next, moved, err := s.seatingAfter(ctx, present.Seats, proposed)
	if err != nil {
		next = present
	}
	// Until a log begins on the present seats, open logs may be on those before.
	seatings := e.journal.Seatings(m.End)
	if len(seatings) > 1 {
		next = present
	} else if moved {
		e.moved = proposed
	}
	switch {
	case last:
		m.unseat()
	case next.Equal(present):
		m.unseat(seatings...)
	default:
		m.unseat(present, next)
	}
	ended := e.journal.Ended(ctx, m.End)
	closer := s.closer(s.chain(s.current(), e.journal), e.after)
	closer.Silent = func() []ident.PublicKey { return e.journal.Status().Silent }
	for _, node := range closer.Silent() {
		closer.Skip(node)
	}
	closer.Leaving = e.journal.Status().Leavers
	swept := e.sweeper.sweepLeaving(ctx, s, closer, ended, next)
	if !last {
		var older []Closed
		older, m.Former = e.sweeper.sweep(ctx, s, el, m.Former, closer, next)
		swept = append(swept, older...)
	}
	h, err := s.offer(ctx, m, closer, ended, func(l *journal.Log) []Seat {
		if e.staysPut(l, next.Seats) {
			return l.Seats
		}
		return wantedFor(l, next)
	}, swept)
	if err != nil {
		return err
	}
	if e.adopt(h); last || next.Equal(present) {
		return nil
	}
	// SPEC: New seats are used only from a new log on, after the commit that names both lists is final and the check has passed.
	if err := s.check(ctx); err != nil {
		return err
	}
	e.journal.Reseat(next)
	e.seating.Store(&next)
	e.reseat.Store(false)
	e.shortage.inVain.Store(nil)
	e.journal.AwaitSeats(ctx)
	return nil
}

func (e *epoch) adopt(h head) {
	e.store.adopt(h)
	e.shortage.closed.Store(new(time.Now()))
	e.journal.Forget(h.End)
	e.scales.adopt(h.manifest, e.covers)
	e.measureLogs(h)
	e.charter = e.store.terms.Load().Charter
	e.after, e.planned, e.covers, e.owed, e.committed = h.Commit.Entry, nil, 0, false, e.store.now()
}

func (s *Store) closer(c journal.Chain, after ident.CID) *journal.Closer {
	return &journal.Closer{Chain: c, Key: s.cfg.Device, After: after, Nonce: logs.NewCommitNonce(), Holders: s.ledger.Logs}
}

// wantedFor returns the holders that an ended log gets with a seating.
func wantedFor(l *journal.Log, seating journal.Seating) []Seat {
	if l.Code != seating.Code() {
		return l.Seats
	}
	return seating.Seats
}

// offer closes logs, adds them to a manifest, and commits it. Extra are further new segments.
//
// SPEC: A commit refers to the segment of every log that the manifest or a row of the table maps.
func (s *Store) offer(ctx context.Context, m manifest, closer *journal.Closer, ended []*journal.Log, wanted func(*journal.Log) []Seat, extra []Closed) (head, error) {
	mapped, err := s.mappedLogs()
	if err != nil {
		return head{}, err
	}
	d := Draft{After: closer.After, Nonce: closer.Nonce, Closed: extra}
	for _, l := range append(mapped, m.Logs...) {
		d.Needs = append(d.Needs, l.Segment)
	}
	slices.SortFunc(d.Needs, ident.CID.Compare)
	d.Needs, m.Logs = slices.Compact(d.Needs), slices.Clone(m.Logs)
	for _, l := range ended {
		segment := closer.Close(ctx, l, wanted(l))
		d.Closed = append(d.Closed, Closed(segment))
		m.Logs = append(m.Logs, closedLog{l.Start.Log, ident.SumDagCBOR(segment.Descriptor), uint8(l.Code.K), uint8(l.Code.N), uint32(l.Size)})
	}
	m.Label = s.label.Load()
	if d.Manifest, err = wire.Encode(m); err != nil {
		return head{}, err
	}
	c, err := s.ledger.Commit(ctx, d)
	if err != nil {
		return head{}, err
	}
	s.counters.commits.Add(1)
	s.manifests.kept.Add(c.Entry, m)
	return head{c, m}, nil
}
