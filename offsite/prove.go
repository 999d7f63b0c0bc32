package offsite

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file tries a storage before it is trusted. Providers differ, and some accept a lock and ignore it.

// ErrUnproved says that a storage has no locks that refuse a deletion.
var ErrUnproved = errors.New("the bucket has no locks that hold")

// probeLock is how long the proof's object is locked.
const probeLock = 12 * time.Hour

const settleTime = 5 * time.Second

var noLock time.Time

const probeText = "holdfast has tried this storage with this object. It can be deleted.\n"

// tryAccess lists, and then writes, reads and deletes a small object. So nothing is written to an address that turns out
// to be no bucket. It reports whether the deletion was allowed.
func tryAccess(ctx context.Context, s remote.Store) (mayDelete bool, _ error) {
	if _, err := listProbes(ctx, s); err != nil {
		return false, err
	}
	v, err := s.Put(ctx, layout.Probes+"holdfast-"+rand.Text(), []byte(probeText), noLock)
	if err != nil {
		return false, fmt.Errorf("write an object: %w", err)
	}
	if err := readProbe(ctx, s, v); err != nil {
		return false, fmt.Errorf("read an object: %w", err)
	}
	if _, err := listProbes(ctx, s); err != nil { // an empty listing says little of its form
		return false, err
	}
	switch err := s.Delete(ctx, v); {
	case errors.Is(err, remote.ErrRefused), errors.Is(err, remote.ErrLocked):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("delete an object: %w", err)
	}
	return true, nil
}

func listProbes(ctx context.Context, s remote.Store) (all []remote.Version, _ error) {
	for v, err := range s.List(ctx, layout.Probes) {
		if err != nil {
			return nil, fmt.Errorf("list objects: %w", err)
		}
		all = append(all, v)
	}
	return all, nil
}

func readProbe(ctx context.Context, s remote.Store, v remote.Version) error {
	p, err := remote.Read(ctx, s, v, v.Size)
	if err == nil && !bytes.Equal(p, []byte(probeText)) {
		err = errors.New("the storage returns other bytes than it was given")
	}
	return err
}

// proveLocks locks a small object for a day, and then tries what an intruder would.
//
// SPEC: The lock must be renewed and read back, and the object must survive an attempt to shorten its lock, to
// overwrite it and to delete its version.
func proveLocks(ctx context.Context, s remote.Store, now time.Time) error {
	first := now.Add(probeLock).Truncate(time.Second)
	renewed := first.Add(probeLock)
	v, err := s.Put(ctx, layout.Probes+"holdfast-"+rand.Text(), []byte(probeText), first)
	if err != nil {
		return unproved(err, "it does not lock a new object")
	}
	err = attack(ctx, s, v, first, renewed)
	if errors.Is(err, ErrUnproved) {
		s.Delete(ctx, v) // if it stays, it costs a few bytes
	}
	return err
}

func attack(ctx context.Context, s remote.Store, v remote.Version, first, renewed time.Time) error {
	if v.ID == "" {
		return unproved(nil, "it keeps no versions")
	}
	err := s.Lock(ctx, v, renewed)
	if errors.Is(err, remote.ErrNotFound) || errors.Is(err, remote.ErrRefused) { // some providers need a moment to know a new version
		select {
		case <-time.After(settleTime):
		case <-ctx.Done():
		}
		err = s.Lock(ctx, v, renewed)
	}
	if err != nil {
		return unproved(err, "it does not renew a lock")
	}
	shortened := s.Lock(ctx, v, first)
	junk, overwritten := s.Put(ctx, v.Name, []byte("junk"), noLock)
	if overwritten == nil && junk.ID != v.ID {
		s.Delete(ctx, junk) // a default lock of the bucket may keep it
	}
	for _, err := range []error{shortened, overwritten, s.Delete(ctx, v), ctx.Err()} {
		if errors.Is(err, remote.ErrAway) || errors.Is(err, remote.ErrCapped) || ctx.Err() != nil { // these say nothing of the lock
			return err
		}
	}
	if err := readProbe(ctx, s, v); err != nil {
		return unproved(err, "a locked object could be destroyed")
	}
	until, err := s.LockedUntil(ctx, v)
	if err != nil || until.Before(renewed) {
		return unproved(err, "a lock in compliance mode did not last")
	}
	return proveListed(ctx, s, v)
}

// proveListed makes sure that a recovery would find a locked version.
func proveListed(ctx context.Context, s remote.Store, v remote.Version) error {
	all, err := listProbes(ctx, s)
	if err == nil && !slices.ContainsFunc(all, func(listed remote.Version) bool { return listed.Name == v.Name && listed.ID == v.ID }) {
		err = unproved(nil, "it does not list a locked version")
	}
	return err
}

// unproved returns a failure that says nothing of the locks as it is.
func unproved(err error, finding string) error {
	switch {
	case errors.Is(err, remote.ErrRefused):
		return fmt.Errorf("use locks: %w", err)
	case isGeneral(err):
		return err
	case errors.Is(err, remote.ErrNoLocks):
		return fmt.Errorf("%w: object lock is not enabled", ErrUnproved)
	}
	return fmt.Errorf("%w: %s", ErrUnproved, finding)
}
