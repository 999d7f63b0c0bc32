package tablestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/prefixquota"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/seal"
)

const (
	defaultCommitEvery = time.Hour
	defaultCommitAfter = 256 << 20
	commitAtLeast      = 24 * time.Hour // so that older commits can expire
	commitWhenTight    = 1 << 20        // bytes; holders keep as much again free for closing the logs

	syncEvery  = time.Minute
	seekEvery  = 10 * time.Second // the same while a seat is empty
	stuckTicks = 10               // seconds of being stuck before a restart
)

var (
	errStuck     = errors.New("writes have stalled, so the journal is restarted")
	errAbandoned = errors.New("a node has stopped waiting for this gateway, so the journal is restarted")
)

// epoch is one term as the writer, from a restart until the next.
type epoch struct {
	store   *Store
	journal *journal.Writer
	began   time.Time
	scales  scales
	ending  atomic.Bool                     // the Store is being closed
	seating atomic.Pointer[journal.Seating] // in use
	reseat  atomic.Bool                     // other seats would be better
	begun   atomic.Uint64                   // the number of its last transaction, durable or not
	gate    atomic.Pointer[gate]            // of the last month that has begun; may be nil
	gated   chan struct{}                   // signals a new gate
	leaving chan struct{}
	life    context.Context // ends with the epoch, and has the reason
	end     context.CancelCauseFunc

	shortage shortage

	// The journal's lock guards these.
	pending  *layer    // with all transactions
	gathered []*change // since the last cut
	scratch  []byte

	prefixes prefixquota.Counts // of pending

	mapping     token  // is held while logs get or lose their rows, and guards mappedBelow
	mappedBelow uint64 // the first log that mapLogs has not judged

	// lane is held while the ledger is changed, and guards these.
	lane      token
	after     ident.CID // the lane's newest commit
	planned   *manifest // of a commit that is not known to be final
	moved     *move     // the last that a commit has taken; may be nil
	covers    int64     // what its runs have of scales.put
	committed time.Time
	charter   int64 // in force at that time
	owed      bool  // the runs lack what a restart has recovered, or what CommitLogs has committed

	// turn is held during a commit, and guards the rest.
	turn    token
	hurried bool     // the commit writes no run
	walk    *runWalk // of the run that the next commit continues; may be nil
	undrawn int64    // bytes since drawSeat last drew
	lull    lull
	sweeper sweeper

	mended map[ident.PublicKey]mend // by node

	emptied map[uint64]bool // by the last compaction; runs in these logs are written again
}

// begin starts writing after the commit h, which followed the commit before.
func (s *Store) begin(ctx context.Context, h, before head, recovered bool) *epoch {
	e := &epoch{
		store: s, began: s.now(), committed: s.now(), owed: recovered, after: h.Commit.Entry,
		pending: s.local.durable.Load(), leaving: make(chan struct{}, 1), sweeper: sweeper{settled: before},
		gated: make(chan struct{}, 1), turn: newToken(), lane: newToken(), mapping: newToken(),
	}
	e.life, e.end = context.WithCancelCause(context.WithoutCancel(ctx))
	e.seating.Store(&h.Seatings[0])
	e.weighRecovered(h)
	t := s.terms.Load()
	e.charter, e.mended = t.Charter, map[ident.PublicKey]mend{}
	e.journal = journal.NewWriter(journal.Config{
		Vault: t.Vault, Key: s.cfg.Device, Epoch: h.Epoch, Start: h.End, Seating: h.Seatings[0], Holders: s.ledger.Logs,
		Keys: t.Keys, Recipient: func() seal.Recipient { return s.terms.Load().Recipient }, Cut: e.cut, Sealed: s.keyFile.noteSealing,
		Committed: e.scales.committed, Reserve: e.scales.reserve, Now: s.now, GivesWay: s.cfg.Standby, Disk: s.diskOf,
	})
	if !h.Seatings[0].Tolerant() {
		s.log.Warn(intolerant, "code", t.Code.String(), "faults", t.Faults)
	}
	e.journal.AwaitFresh(ctx)
	s.setOpen(e.journal.Locate)
	s.epoch.Store(e)
	s.counters.epochs.Add(1)
	return e
}

// diskOf is the journal's Config.Disk. Outside a store of one's own, a zone is no disk and may be far away.
func (s *Store) diskOf(seat Seat) string {
	if zoned, ok := s.ledger.(Zoned); ok && s.terms.Load().OwnStore {
		return zoned.Zone(seat)
	}
	return ""
}

// serve makes commits until the epoch ends, and returns why it did.
func (e *epoch) serve(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { e.end(ctx.Err()) })()
	var watching sync.WaitGroup
	watching.Go(func() { e.watch(e.life) })
	watching.Go(func() { e.seekRoom(e.life) })
	watching.Go(func() { e.openMonths(e.life) })
	stuck, retry, notBefore := 0, firstRetry, time.Time{}
	_ = bg.NewLoop("commit the buckets", time.Second, func(context.Context) error { // it ends only with the epoch
		st := e.journal.Status()
		stuck++
		if !e.restartHelps(st) {
			stuck = 0
		}
		if err := e.fault(st, stuck); err != nil {
			e.end(err)
		} else if e.store.now().After(notBefore) {
			if e.inTurn(e.life, func(ctx context.Context) error { return e.commitIfDue(ctx, st) }) == nil {
				retry = firstRetry
			} else {
				notBefore, retry = e.store.now().Add(retry), min(2*retry, 10*lastRetry)
			}
		}
		if st.Leaving {
			signal(e.leaving)
		}
		return nil
	}).Run(e.life)
	e.store.epoch.Store(nil)
	e.journal.Close()
	e.turn <- struct{}{} // for good
	e.lane <- struct{}{}
	e.endWalk()
	watching.Wait()
	e.store.counters.records.Add(e.journal.Status().Records)
	return context.Cause(e.life)
}

// fault reports why the epoch must end.
func (e *epoch) fault(st journal.Status, stuck int) error {
	switch err := e.journal.Refusal(); {
	case st.Fenced: // a successor has taken over, so nothing more can become durable
		return fmt.Errorf("%w: the holders have ended this one's epoch", ErrOtherWriter)
	case e.store.local.damaged.Load(): // a restart makes the local copy anew
		return errDamaged
	case errors.Is(err, journal.ErrClosed):
		return err
	case stuck >= stuckTicks:
		return fmt.Errorf("%w: %w", errStuck, err)
	case st.Abandoned && e.store.now().Sub(e.began) >= commitAtLeast: // a lying seat can cause only one restart a day
		return errAbandoned
	}
	return nil
}

// restartHelps is true if a restart is possible, and would not merely repeat the last one. It drops the records in
// flight, takes new seats, and closes the logs, which frees the space that holders keep for that.
func (e *epoch) restartHelps(st journal.Status) bool {
	switch {
	case !st.Stuck:
		return false
	case st.Records > 0: // this epoch has written, so the last restart has helped
		return true
	case e.reseat.Load(), e.isMoving(): // the next epoch would have other seats
		return true
	default: // the holders may have changed in a way that the writer cannot see
		return e.store.now().Sub(e.began) > defaultCommitEvery
	}
}

// commitIsDue reports whether there is a reason to commit. It counts as one tick of a lull.
func (e *epoch) commitIsDue(st journal.Status) bool {
	every, age := cmp.Or(e.store.cfg.CommitEvery, defaultCommitEvery), e.store.now().Sub(e.committed)
	calmed := e.lull.tick(e.store.now(), st.Uncommitted, e.store.current().replayed())
	switch {
	case e.planned != nil: // an earlier commit is not known to be final, and is finished first
	case e.reseat.Load(), e.isMoving(): // new seats are used only after a commit has named them
	case slices.ContainsFunc(st.Gaps, e.mayMend): // a node that lacks part of a log gets its row only at a commit
	case st.Uncommitted > 0 && e.charter != e.store.terms.Load().Charter: // a renewed member may have lost its rows
	case st.Tight && st.Uncommitted >= commitWhenTight: // closing the logs frees the space that holders keep for that
	case age >= keysAfter && e.store.keysDiffer(): // a standby compares its access keys with the newest commit's

	// These shorten what a reader must replay.
	case calmed:
	case e.store.runsAreBehind():
	case e.owed && age >= every:

	// These are the schedule. Nodes audit and repair data only once it is committed.
	case st.Uncommitted >= e.store.commitAfter():
	case !st.Since.IsZero() && e.store.now().Sub(st.Since) >= every:
	case age >= commitAtLeast: // even without writes, so that older commits can expire
	default:
		return false
	}
	return true
}

func (e *epoch) commitIfDue(ctx context.Context, st journal.Status) error {
	if !e.commitIsDue(st) || e.ending.Load() {
		return nil
	}
	// A commit that came first has made the status out of date.
	if e.planned == nil && (e.journal.Refusal() != nil || e.journal.Status().Since != st.Since) {
		return nil
	}
	if e.planned == nil { // a planned commit has named its seats already
		e.drawSeat(ctx, st)
	}
	if err := e.commit(ctx, false); err != nil {
		return err
	}
	for _, node := range st.Gaps {
		e.mended[node] = e.mended[node].next(e.store.now())
	}
	return nil
}

// mayMend reports whether a node's gaps may cause a commit now. Each node has its own pause, because a rolling
// upgrade leaves gaps at one after the other.
func (e *epoch) mayMend(node ident.PublicKey) bool {
	return e.mended[node].allowsNext(e.store.now())
}

// syncInterval is short while a row has no holder, because a node that returns does not tell the writer.
//
// SPEC: While a seat is empty, the writer looks for a node every ten seconds.
func (e *epoch) syncInterval() time.Duration {
	if slices.Contains(e.seating.Load().Seats, Seat{}) || e.reseat.Load() {
		return seekEvery
	}
	return syncEvery
}

// watch takes in new terms, a successor's claim, and seats that should change, also while a commit waits.
func (e *epoch) watch(ctx context.Context) {
	tick := time.NewTicker(e.syncInterval())
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-e.leaving:
		}
		if _, err := e.sync(ctx); err == nil {
			present := e.seating.Load()
			next, err := e.store.seating(ctx, present.Seats)
			e.reseat.Store(err == nil && !next.Equal(*present) && present == e.seating.Load())
		}
		tick.Reset(e.syncInterval())
		bg.Sleep(ctx, followSync)
	}
}

// sync asks the members, and ends the epoch if this process must not write any more.
func (e *epoch) sync(ctx context.Context) (election, error) {
	s := e.store
	el, err := s.elect(ctx)
	if err != nil {
		return el, err
	}
	err = cmp.Or(el.admits(s.lane()), canOpen(el.Terms))
	if h := el.lanes[s.lane()].head; h.Writer != s.id && h.Epoch > s.current().Epoch {
		err = fmt.Errorf("%w: another process of this device", ErrOtherWriter)
	}
	if err != nil {
		e.end(err)
	}
	return el, err
}
