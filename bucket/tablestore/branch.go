package tablestore

import (
	"context"
	"errors"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// branch tells apart the histories that takeovers at a named time have begun. It is zero in the first.
type branch struct {
	Generation uint64 `cbor:"generation"`
	From       uint64 `cbor:"from"` // logs with lower numbers are those of the first history
}

// shares reports whether a number names the same log in two histories.
func (b branch) shares(o branch, log uint64) bool {
	return b == o || (b.From == 0 || log < b.From) && (o.From == 0 || log < o.From)
}

// takeOverAt becomes the writer of the table as it was at a time, whatever the later commits say.
func (s *Store) takeOverAt(ctx context.Context, at time.Time) (*epoch, error) {
	if s.cfg.Owner.IsZero() {
		return nil, errors.New("a takeover at a named time needs the words")
	}
	past, err := s.At(ctx, at, table.Selection{})
	if err != nil {
		return nil, err
	}
	defer past.Close() // it removes a cache
	if !past.Complete {
		s.log.Warn("the last writes before that time may be missing; if nodes are away, rewind to it once they are back")
	}
	e, err := s.branchOff(ctx, past.current())
	if err != nil {
		return nil, err
	}
	if err := s.Rewind(ctx, past, nil, func() error { return nil }); err != nil {
		e.end(err)
		return nil, e.serve(ctx)
	}
	return e, nil
}

// branchOff begins an epoch from an old commit.
//
// SPEC: A takeover at a named time claims a new generation, fences the newest epoch and that of the time's starting commit, and
// commits that commit's state again. It then rewinds the whole table to that time.
func (s *Store) branchOff(ctx context.Context, start head) (*epoch, error) {
	el, err := s.elect(ctx)
	if err == nil {
		err = s.mayWrite(el)
	}
	if err == nil {
		el, err = s.claim(ctx, el, true)
	}
	if err != nil {
		return nil, err
	}
	own, r := el.lanes[s.lane()], &recovered{cut: start.End}
	newest, _ := el.head() // its epoch is fenced even if it is unusable
	for _, h := range []head{start, newest} {
		q := h.question(el.Terms, s.ledger.Logs, s.cfg.Without, waitForUnheard)
		q.Fence, q.Order = true, own.order
		r.poll = journal.Ask(ctx, q)
	}
	if r.poll.Verdict(journal.Position{}) == journal.Undecided {
		return nil, &UnheardError{r.poll.Unheard(), r.poll.Refusals()}
	}
	s.notBefore = time.Now().Add(journal.Lease)
	s.adopt(start)
	if err := s.rebuild(ctx, start, nil); err != nil {
		return nil, err
	}
	if start.Branch.Generation = own.generation; start.Branch.From == 0 {
		start.Branch.From = start.End.Log
	}
	return s.resume(ctx, el, start, r)
}
