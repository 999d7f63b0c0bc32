package keptstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/offsite/remote"
)

// This file holds the rule of locks.
//
// SPEC: A lock only ever grows, and a version that had one is deleted only when its end has surely passed.

// LockedUntil returns the end of a version's lock, which may be past. It is zero for none.
func (s *Store) LockedUntil(_ context.Context, v remote.Version) (until time.Time, err error) {
	err = s.with(v, func(_ *txn, _ string, r row) error {
		until = timeOf(r.Locked)
		return nil
	})
	return until, err
}

// Lock makes a version's lock end later, and returns ErrLocked if it is longer already. Concurrent calls share their flushes.
func (s *Store) Lock(_ context.Context, v remote.Version, until time.Time) error {
	if err := s.checkLock(until); err != nil {
		return err
	}
	return s.with(v, func(t *txn, file string, r row) error {
		switch cmp.Compare(nanosOf(until), r.Locked) {
		case -1:
			return lockedError(v, r)
		case 0:
			return nil
		}
		r.Locked = nanosOf(until)
		return t.set(file, r)
	})
}

// Delete removes a version for good. One that is absent is no error.
func (s *Store) Delete(_ context.Context, v remote.Version) error {
	err := s.with(v, func(t *txn, file string, r row) error {
		if r.Locked == 0 {
			return t.remove(file)
		}
		passed, doubt := s.clock.Passed()
		switch {
		case doubt == nil && passed.After(timeOf(r.Locked)):
			return t.remove(file)
		case s.clock.Now().After(timeOf(r.Locked)):
			return errors.Join(ErrDoubt, doubt)
		}
		return lockedError(v, r)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

func lockedError(v remote.Version, r row) error {
	return fmt.Errorf("%s: %w until %s", v.Name, ErrLocked, timeOf(r.Locked).UTC().Format(time.RFC3339))
}

// with calls a function for a version that exists.
func (s *Store) with(v remote.Version, do func(t *txn, file string, r row) error) error {
	file, err := fileOf(v)
	if err != nil {
		return err
	}
	return s.update(func(t *txn) error {
		r, err := t.rowOf(file)
		if err != nil {
			return err
		}
		return do(t, file, r)
	})
}
