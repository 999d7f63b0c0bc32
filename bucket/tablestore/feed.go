package tablestore

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/fan"
)

const (
	legsAtOnce = 8
	keptLegs   = 64
	// longestOpen bounds the dates in open logs for a reader whose clock is behind. A writer commits more often.
	longestOpen = 48 * time.Hour
	// listedEarlier is how many earlier logs a question to the holders covers, so that a search backward repeats it seldom.
	listedEarlier = 64
)

// Feed reads the rows that transactions have put, from the journal alone. It loads no state of the table, so no later
// change hides a row, and its cost depends only on the times that are asked for. It is safe for concurrent use.
type Feed struct {
	rows   *replica // without a local copy
	line   timeline
	wanted PutFilter
	// holders returns the logs that follow a state. Only the last state's answer can be certain of their end.
	holders func(ctx context.Context, start head, isLast bool) (_ journal.Source, isCertain func(Tip) bool)

	legs recent[int, *leg] // by the index of their first commit

	mu    sync.Mutex
	doubt error
}

// PutFilter chooses among the rows that are put. The time is the one that the transaction claims.
type PutFilter func(table.Row, time.Time) bool

// Put is a row as a transaction has put it.
type Put struct {
	table.Row
	// At is the time of its transaction, or that of an earlier one which has a later time.
	At time.Time

	content *content
}

// Content returns the verified bytes of the row's chunks.
func (p Put) Content(ctx context.Context) (all []byte, err error) {
	err = p.content.Read(table.WithCaching(ctx, table.Streaming), p.Chunks, func(_ int, plain []byte) error {
		all = append(all, plain...)
		return nil
	})
	return all, err
}

// OpenFeed reads the commits, and the logs at the holders. The error may be ErrNoTable.
func OpenFeed(ctx context.Context, l Ledger, wanted PutFilter) (*Feed, error) {
	f, el, err := newFeed(ctx, l, wanted)
	if err != nil {
		return nil, err
	}
	f.holders = (&holderLists{ledger: l, election: el}).after
	return f, nil
}

// OpenFeedFrom is OpenFeed with any source of open logs. IsEnd reports whether no acknowledged record can follow a Tip.
func OpenFeedFrom(ctx context.Context, c Commits, open OpenLogs, isEnd func(Commit, Tip) bool, wanted PutFilter) (*Feed, error) {
	f, _, err := newFeed(ctx, c, wanted)
	if err != nil {
		return nil, err
	}
	f.holders = func(_ context.Context, start head, _ bool) (journal.Source, func(Tip) bool) {
		return open(start.Commit.Lane, start.Epoch), func(tip Tip) bool { return isEnd(start.Commit, tip) }
	}
	return f, nil
}

func newFeed(ctx context.Context, c Commits, wanted PutFilter) (*Feed, election, error) {
	rows := &replica{commits: c, manifests: newManifests(c), electing: make(chan struct{}, 1)}
	el, err := rows.elect(ctx)
	if err != nil {
		return nil, el, err
	}
	if len(el.Commits) == 0 {
		return nil, el, ErrNoTable
	}
	f := &Feed{rows: rows, line: newTimeline(rows.manifests, el.Standing), wanted: wanted, legs: newRecent[int, *leg](keptLegs)}
	_, f.doubt = el.head()
	return f, el, nil
}

// Doubt says why what was read so far may lack transactions. It is nil if it lacks none.
func (f *Feed) Doubt() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.doubt
}

func (f *Feed) noteDoubt(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.doubt == nil {
		f.doubt = err
	}
}

// Expired returns the time before which deleted commits leave holes. It is zero if none was deleted.
func (f *Feed) Expired() time.Time {
	all := f.line.commits
	for i, c := range slices.Backward(all) {
		if c.Released {
			return all[min(i+1, len(all)-1)].Time
		}
	}
	return time.Time{}
}

// Extent returns a time that is not after the first Put, and one that is not before the last.
func (f *Feed) Extent(ctx context.Context) (first, last time.Time, err error) {
	all := f.line.commits
	last = all[len(all)-1].Time
	for p, err := range f.Puts(ctx, last, time.Time{}) {
		if err != nil {
			return first, last, err
		}
		last = p.At
	}
	return all[0].Time.Add(-clockSlack), last, nil
}

// Puts yields the wanted rows from one time up to, but not including, another, in the order of their transactions.
// A zero end is none. Nothing follows an error. What cannot be read is passed over, and noted in Doubt: otherwise
// one commit of garbage would hide every write before it.
func (f *Feed) Puts(ctx context.Context, from, to time.Time) iter.Seq2[Put, error] {
	return func(yield func(Put, error) bool) {
		var latest time.Time
		for l, err := range f.legsBetween(ctx, from, to) {
			if err != nil {
				yield(Put{}, err)
				return
			}
			for _, p := range l.puts {
				if p.At.After(latest) {
					latest = p.At
				}
				p.At = latest
				if !to.IsZero() && !p.At.Before(to) {
					return
				}
				if !p.At.Before(from) && !yield(p, nil) {
					return
				}
			}
		}
	}
}

// legsBetween finds the first leg by certified times, which no device can choose. It reads ever more legs at once,
// since most callers need only one.
func (f *Feed) legsBetween(ctx context.Context, from, to time.Time) iter.Seq2[*leg, error] {
	return func(yield func(*leg, error) bool) {
		start, err := f.line.start(ctx, from.Add(-clockSlack))
		if err != nil {
			yield(nil, err)
			return
		}
		next := max(0, slices.IndexFunc(f.line.commits, func(c Commit) bool { return c.Entry == start.Commit.Entry }))
		for most, isOver := 1, false; !isOver; most = min(2*most, legsAtOnce) {
			var batch []int
			for len(batch) < most && !isOver {
				var state head
				if next, state, err = f.nextState(ctx, next, 0); err != nil {
					yield(nil, err)
					return
				}
				isLate := !to.IsZero() && !state.lastChange().Before(to)
				isOver = state.Epoch == 0 || isLate
				if !isOver {
					batch = append(batch, next)
				}
				next++
			}
			for _, l := range fan.Map(batch, fan.All, func(i int) *leg { return f.leg(ctx, i) }) {
				if !yield(l, l.err) || l.err != nil {
					return
				}
			}
		}
	}
}

// nextState returns the first state from an index on that is not released, and has at least some generation.
// Its epoch is 0 if there is none.
func (f *Feed) nextState(ctx context.Context, from int, generation uint64) (int, head, error) {
	for i := from; i < len(f.line.commits); i++ {
		if f.line.commits[i].Released {
			continue
		}
		h, err := f.line.state(ctx, f.line.commits[i])
		isFound := h.Epoch > 0 && h.Generation >= generation
		if err != nil || isFound {
			return i, h, err
		}
	}
	return len(f.line.commits), head{}, nil
}

// lastChange returns the time of a state's last transaction, unless that has come from a jump of the clock.
func (h head) lastChange() time.Time {
	if last := time.UnixMilli(h.Time); last.Sub(h.Commit.Time) < clockSlack {
		return last
	}
	return h.Commit.Time
}

// holderLists asks the holders for their logs, and keeps the last answer for the other states of its epoch.
type holderLists struct {
	ledger   Ledger
	election election

	mu    fan.LongLock
	asked head
	poll  journal.Source
}

func (l *holderLists) after(ctx context.Context, start head, isLast bool) (journal.Source, func(Tip) bool) {
	ask := askHolders(ctx, l.ledger, l.election)
	if isLast {
		poll, isCertain := ask(start)
		return poll, func(tip Tip) bool { return isCertain(tip.At) }
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	hasSameSeats := start.sameEpoch(l.asked) && slices.EqualFunc(start.Seatings, l.asked.Seatings, journal.Seating.Equal)
	if hasSameSeats && l.asked.End.Log <= start.End.Log {
		return l.poll, nil
	}
	start.End.Log -= min(start.End.Log-1, listedEarlier)
	poll, _ := ask(start)
	if ctx.Err() == nil {
		l.asked = start
		l.poll = poll
	}
	return poll, nil
}
