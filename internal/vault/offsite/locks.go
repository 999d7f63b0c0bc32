package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/layout"
	"holdfast/internal/vault/offsite/remote"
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
	var short []layout.Object
	for o, it := range m.inv.items {
		if it.isKept() && m.isShort(it.Locked, it.Held) {
			short = append(short, o)
		}
	}
	slices.SortFunc(short, func(a, b layout.Object) int { return cmp.Compare(a.Kind, b.Kind) })
	var failed error
	err := forAll(ctx, short, func(ctx context.Context, o layout.Object) error {
		it := m.inv.items[o]
		until, err := m.extend(ctx, it.Kept.named(m.name(o)), it.Held)
		if errors.Is(err, remote.ErrAway) && errors.Is(m.touch(ctx, o), remote.ErrUnreadable) {
			err = remote.ErrUnreadable
		}
		if isGeneral(err) {
			return err
		}
		return m.change(func() {
			switch {
			case errors.Is(err, remote.ErrNotFound):
				m.noteLoss(o, &m.record.Harm.Missing)
				it.Kept = nil
			case errors.Is(err, remote.ErrUnreadable):
				m.noteLoss(o, &m.record.Harm.Damaged)
				it.reject()
			case err != nil:
				failed = err
			default:
				it.Locked = until
				m.tally.Renewed++
			}
		})
	})
	if err = cmp.Or(err, failed); err != nil {
		return fmt.Errorf("renew the locks: %w", err)
	}
	return nil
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
