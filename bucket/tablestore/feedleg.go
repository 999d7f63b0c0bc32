package tablestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/seal"
)

// This file holds the rule of which records a Feed reads between two states.

// statesBehind is how many earlier states are searched for a log in which an upload has begun.
const statesBehind = 8

// ErrOpenEnd is the Doubt of a Feed whose open logs may go on.
var ErrOpenEnd = errors.New("the newest writes may be missing, since too few of their holders can be read")

// leg has the wanted rows of the transactions that follow one state, up to the next.
type leg struct {
	puts []Put
	err  error
}

func (f *Feed) leg(ctx context.Context, index int) *leg {
	if l, known := f.legs.Get(index); known {
		return l
	}
	r := &legReader{Feed: f, codes: map[uint64]erasure.Code{}, earlier: map[uint64]closedLog{}}
	l := &leg{}
	l.puts, l.err = r.read(ctx, index)
	if l.err == nil {
		f.legs.Add(index, l)
	}
	return l
}

// legReader reads one leg, and then says where its content is.
type legReader struct {
	*Feed
	from, to head // to has no epoch if from is the newest state
	latest   time.Time

	held    journal.Source
	codes   map[uint64]erasure.Code // of the logs that were read at the holders
	earlier map[uint64]closedLog    // the logs from before the leg
}

// entry is one record of the journal.
type entry struct {
	bounds
	puts []Put
}

// read takes the records that only the holders have before those of the next commit.
//
// SPEC: A stolen device can commit another chain, but it cannot change a holder's log.
func (r *legReader) read(ctx context.Context, index int) (puts []Put, err error) {
	if r.from, err = r.line.state(ctx, r.line.commits[index]); err != nil {
		return nil, err
	}
	if _, r.to, err = r.nextState(ctx, index+1, r.from.Generation); err != nil {
		return nil, err
	}
	isLast := r.to.Epoch == 0
	r.latest = r.to.Commit.Time.Add(clockSlack)
	if isLast {
		r.latest = slices.MaxFunc([]time.Time{time.Now().Add(clockSlack), r.from.Commit.Time.Add(longestOpen)}, time.Time.Compare)
	}
	var isCertain func(Tip) bool
	r.held, isCertain = r.holders(ctx, r.from, isLast)

	committed, isWhole := r.skimCommitted(ctx)
	var entries []entry
	end := r.from.End
	isConfirmed := isWhole && r.holdersConfirm(ctx, committed)
	if isConfirmed {
		entries = committed
		end = r.to.End
	}
	if !isConfirmed || !r.handsOver() {
		entries, end = r.followHolders(ctx, entries, end)
		entries = withOthers(entries, committed)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	switch {
	case isLast && !isCertain(Tip{r.from.Epoch, r.from.Seatings, end}):
		r.noteDoubt(ErrOpenEnd)
	case r.hasClosedLogs() && !isWhole && !end.Same(r.to.End):
		r.noteDoubt(fmt.Errorf("some changes before %s cannot be read: %w, or the writer has stored garbage",
			r.to.Commit.Time.UTC().Format(time.RFC3339), table.ErrUnavailable))
	}
	for _, e := range entries {
		puts = append(puts, e.puts...)
	}
	return puts, r.findEarlierLogs(ctx, index, puts)
}

// hasClosedLogs is false after the newest state, where commits have expired, and at a takeover at a named time.
func (r *legReader) hasClosedLogs() bool { return r.to.Epoch > 0 && r.to.continues(r.from) }

// handsOver reports whether the next leg reads on at the same holders.
func (r *legReader) handsOver() bool {
	isKept := func(s journal.Seating) bool { return slices.ContainsFunc(r.to.Seatings, s.Equal) }
	return r.hasClosedLogs() && r.to.sameEpoch(r.from) && slices.ContainsFunc(r.from.Seatings, isKept)
}

// skimCommitted reads the logs that the next state has closed, and reports whether they lead to its end.
func (r *legReader) skimCommitted(ctx context.Context) (entries []entry, isWhole bool) {
	if !r.hasClosedLogs() {
		return nil, false
	}
	segments := journal.SourceFunc(func(number uint64) []journal.Row {
		if l, ok := r.to.closed(number); ok {
			return r.rows.segmentRows(l, nil)
		}
		return nil
	})
	from := newContent(r.rows.terms.Load, r.locateCommitted)
	end, err := r.rows.chain(r.to, segments).Skim(ctx, r.from.End, func(rec journal.Skimmed) error {
		e, err := r.open(rec.Header, rec.Changes, from)
		if err == nil {
			entries = append(entries, e)
		}
		return err
	})
	return entries, err == nil && end.Same(r.to.End)
}

// holdersConfirm reports whether each committed log is also the holders'. Each header has the hash of the one before,
// so comparing the last is enough. That spares reading the content of all other rows.
func (r *legReader) holdersConfirm(ctx context.Context, committed []entry) bool {
	next := r.from.End.Log
	for i, e := range committed {
		if i+1 < len(committed) && committed[i+1].start.Log == e.start.Log {
			continue
		}
		goesOn := func(row journal.Row) bool { return row.Size > int64(e.end.Offset) }
		if slices.ContainsFunc(r.held.Rows(e.start.Log), goesOn) {
			return false
		}
		rec, err := r.rows.chain(r.from, r.held).Record(ctx, e.start.Log, e.start.Offset)
		if err != nil || rec.Next() != e.end {
			return false
		}
		next++
	}
	return next == r.to.End.Log // a commit may also skip a log
}

// followHolders adds the holders' records from a position on, up to where the next leg begins.
func (r *legReader) followHolders(ctx context.Context, entries []entry, at journal.Position) ([]entry, journal.Position) {
	from := newContent(r.rows.terms.Load, r.locateHeld)
	handsOver := r.handsOver()
	end, err := r.rows.chain(r.from, r.held).Follow(ctx, at, func(rec journal.Record) error {
		if handsOver && rec.At == r.to.End {
			return errPassed
		}
		r.codes[rec.At.Log] = rec.Code
		e, err := r.open(rec.Header, rec.Changes, from)
		if err == nil {
			entries = append(entries, e)
		}
		return err
	})
	isGarbled := err != nil && !errors.Is(err, errPassed)
	if isGarbled && ctx.Err() == nil {
		r.noteDoubt(err)
	}
	return entries, end
}

// withOthers adds the committed records that are not among some entries.
func withOthers(entries, committed []entry) []entry {
	known := map[journal.Position]bool{}
	for _, e := range entries {
		known[e.end] = true
	}
	for _, e := range committed {
		if !known[e.end] {
			entries = append(entries, e)
		}
	}
	return entries
}

// open returns the wanted rows of a record. Their times lie between the states before and after them.
func (r *legReader) open(h journal.Header, changes func([]seal.Identity, seal.Keys) ([]byte, error), from *content) (entry, error) {
	e := entry{bounds: bounds{h.At, h.Next()}}
	terms := r.rows.terms.Load()
	encoded, err := changes(terms.Identities, terms.Keys)
	if err != nil {
		return e, err
	}
	all, err := parseTransactions(encoded, h.Sealed)
	if err != nil {
		return e, err
	}
	for _, t := range all {
		at := time.UnixMilli(max(min(t.time, r.latest.UnixMilli()), r.from.lastChange().UnixMilli()))
		for _, c := range t.changes {
			if !c.gone && r.wanted(c.Row, time.UnixMilli(t.time)) {
				// Copies, since the rows refer to all changes of the record.
				row := table.Row{Key: slices.Clone(c.Key), Value: slices.Clone(c.Value), Chunks: c.Chunks}
				e.puts = append(e.puts, Put{row, at, from})
			}
		}
	}
	return e, nil
}

// findEarlierLogs looks up the logs of the uploads that began before the leg.
func (r *legReader) findEarlierLogs(ctx context.Context, index int, puts []Put) error {
	isUnknown := func(c table.Chunk) bool {
		_, known := r.earlier[c.Log]
		return c.Log < r.from.End.Log && !known
	}
	lacksLog := func(p Put) bool { return slices.ContainsFunc(p.Chunks, isUnknown) }
	for i := index; i >= max(0, index-statesBehind) && slices.ContainsFunc(puts, lacksLog); i-- {
		h, err := r.line.state(ctx, r.line.commits[i])
		if err != nil {
			return err
		}
		for _, l := range h.Logs {
			if _, known := r.earlier[l.Number]; !known {
				r.earlier[l.Number] = l
			}
		}
	}
	return nil
}

func (r *legReader) locateHeld(number uint64) (located, error) {
	if code, isHeld := r.codes[number]; isHeld {
		return located{Chain: r.rows.chain(r.from, r.held), code: code}, nil
	}
	return r.locateCommitted(number)
}

func (r *legReader) locateCommitted(number uint64) (located, error) {
	l, known := r.earlier[number]
	if !known {
		l, known = r.to.closed(number)
	}
	if !known {
		return located{}, journal.ErrUnreadable
	}
	rows := journal.SourceFunc(func(uint64) []journal.Row { return r.rows.segmentRows(l, nil) })
	return located{r.rows.chain(r.from, rows), l.code(), true, r.rows.unprovenRows(l)}, nil
}
