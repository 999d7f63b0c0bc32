package tablestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/internal/bg"
)

// eraseTries is how often a log is emptied. A client's copy or upload can name it again meanwhile.
const eraseTries = 3

// uploadWait is how long an erasure waits for the uploads that have begun before its plan.
const uploadWait = 10 * time.Minute

// ErrNotErased says that the table still needs a log with deleted content. What was copied need not be copied again.
var ErrNotErased = errors.New("some deleted data is not erased")

// Erase empties the logs of a plan, held ones too, while writes go on. If it succeeds, the newest commit refers to none of them.
// It releases nothing.
func (s *Store) Erase(ctx context.Context, plan Erasure) error {
	e, err := s.writing()
	if err != nil {
		return err
	}
	s.awaitUploads(ctx, plan)
	tries := map[uint64]int{}
	for first := true; ; first = false {
		left, err := s.toErase(ctx, plan)
		if err != nil {
			return err
		}
		left = slices.DeleteFunc(left, func(c cost) bool { return tries[c.log] == eraseTries })
		if len(left) == 0 {
			return e.finishErasure(ctx, plan)
		}
		room := e.compactionLimits()
		slices.SortStableFunc(left, emptierFirst)
		chosen := numbersOf(within(left, room.moved))
		if len(chosen) == 0 || room.full && !first {
			return fmt.Errorf("%w: %w", ErrNotErased, table.ErrFull)
		}
		for log := range chosen {
			tries[log]++
		}
		if err := e.empty(ctx, chosen); err != nil {
			return err
		}
		// A run that shared a log with the copies would count as deleted content there once it is replaced.
		if _, err := e.journal.EndLog(ctx); err != nil {
			return refused(err)
		}
		if err := e.commitWithout(ctx, chosen); err != nil {
			return err
		}
	}
}

// awaitUploads waits for the uploads that have chunks in the logs of a plan. Those cannot be moved until a row names them.
func (s *Store) awaitUploads(ctx context.Context, plan Erasure) {
	ctx, cancel := context.WithTimeout(ctx, uploadWait)
	defer cancel()
	for ctx.Err() == nil && slices.ContainsFunc(s.pins.logs(), func(log uint64) bool { return !plan.spares(log) }) {
		bg.Sleep(ctx, time.Second)
	}
}

// commitWithout commits until the runs in some emptied logs have been written again.
func (e *epoch) commitWithout(ctx context.Context, emptied map[uint64]bool) error {
	for {
		err := e.beside(ctx, func(ctx context.Context) error {
			e.emptied = emptied
			return e.commit(ctx, false)
		})
		if err != nil || e.store.local.partialAfter(e.store.current().manifest) == nil {
			return err
		}
	}
}

// finishErasure makes a commit that need not replay the plan's logs, and checks what that refers to.
func (e *epoch) finishErasure(ctx context.Context, plan Erasure) error {
	if err := e.commitWithout(ctx, nil); err != nil {
		return err
	}
	mapped, err := e.store.mappedLogs()
	if err != nil {
		return err
	}
	for _, l := range append(mapped, e.store.current().Logs...) {
		if !plan.spares(l.Number) {
			return fmt.Errorf("%w: log %d cannot be read, or a running upload or rewind uses it", ErrNotErased, l.Number)
		}
	}
	if runs := e.store.current().Runs; len(runs) > 0 { // the changes that stay listed may have erased keys
		if err := e.store.local.dropChanged(runs[0].Upto); err != nil {
			return err
		}
	}
	return e.store.local.forgetOutline()
}
