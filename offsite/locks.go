package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/internal/steps"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of how long objects are locked.
//
// SPEC: After a run, every object that is not finally released is locked for at least 60 days. One that a held state
// needs is locked until the hold ends, or for a year if that is sooner.

// lockFor returns the end of a new lock; zero where the destination has none.
func (m *mirror) lockFor(held time.Time) time.Time {
	if !m.record.Locked {
		return time.Time{}
	}
	return destination.PromisedUntil(m.now(), held).Add(destination.Slack).Truncate(time.Second)
}

// isShort reports whether a lock must be renewed. It leaves a day for the rest of the run.
func (m *mirror) isShort(locked, held time.Time) bool {
	return m.record.Locked && locked.Before(destination.PromisedUntil(m.now(), held).Add(destination.Day))
}

// renew also locks what is in the vault's trash, or is merely absent here. It begins with the charters, without
// which nothing can be read. One object's failure does not cost the others their locks.
func (m *mirror) renew(ctx context.Context) error {
	var files []layout.Object
	var total int64
	for o := range m.shortLocks {
		total++
		if o.Kind != layout.Shard {
			files = append(files, o)
		}
	}
	if total == 0 {
		return nil
	}
	slices.SortFunc(files, func(a, b layout.Object) int { return cmp.Compare(a.Kind, b.Kind) })
	step := steps.Begin(ctx, "renew", "lock", total)
	defer step.End()
	var failed error
	err := forEach(ctx, m.shortLocksAfter(files), func(ctx context.Context, o layout.Object) error {
		defer step.Add(1)
		return m.renewOne(ctx, o, &failed)
	})
	if err = cmp.Or(err, failed); err != nil {
		return fmt.Errorf("renew the locks: %w", err)
	}
	return nil
}

// shortLocks yields the objects whose locks must be renewed.
func (m *mirror) shortLocks(yield func(layout.Object) bool) {
	if !m.record.Locked {
		return
	}
	for o, it := range m.inv.all() {
		if it.isKept() && m.isShort(it.Locked, it.Held) {
			if !yield(o) {
				return
			}
		}
	}
}

// shortLocksAfter yields some ledger files, and then the shards among shortLocks, which are too many for a list.
func (m *mirror) shortLocksAfter(files []layout.Object) iter.Seq[layout.Object] {
	return func(yield func(layout.Object) bool) {
		for _, o := range files {
			if !yield(o) {
				return
			}
		}
		for o := range m.shortLocks {
			if o.Kind == layout.Shard && !yield(o) {
				return
			}
		}
	}
}

// renewOne returns the errors that end the renewal. It notes in failed one that concerns only this object.
func (m *mirror) renewOne(ctx context.Context, o layout.Object, failed *error) error {
	known := m.inv.get(o)
	until, err := m.extend(ctx, known.Kept.named(m.name(o)), known.Held)
	if errors.Is(err, remote.ErrAway) && errors.Is(m.touch(ctx, o), remote.ErrUnreadable) {
		err = remote.ErrUnreadable
	}
	if isGeneral(err) {
		return err
	}
	return m.changeItem(o, func(it *item) {
		switch {
		case errors.Is(err, remote.ErrNotFound):
			m.noteLoss(o, it, &m.record.Harm.Missing)
			it.Kept = nil
		case errors.Is(err, remote.ErrUnreadable):
			m.noteLoss(o, it, &m.record.Harm.Damaged)
			it.reject()
		case err != nil:
			*failed = err
		default:
			it.Locked = until
			m.tally.Renewed++
		}
	})
}

// extend renews a lock and returns its end. A provider refuses that if the lock is longer already.
func (m *mirror) extend(ctx context.Context, v remote.Version, held time.Time) (time.Time, error) {
	until := m.lockFor(held)
	err := m.store.Lock(ctx, v, until)
	if err == nil || errors.Is(err, remote.ErrAway) {
		return until, err
	}
	if actual, unread := m.store.LockedUntil(ctx, v); unread == nil && !m.isShort(actual, held) {
		return actual, nil
	}
	return time.Time{}, err
}
