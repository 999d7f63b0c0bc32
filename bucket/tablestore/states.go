package tablestore

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
)

// ErrNoState says that an entry is no state of the table, or was released.
var ErrNoState = errors.New("the vault has no such state of the buckets")

// State is the table as one commit has it. It needs no other commit.
type State struct {
	Commit
	At    time.Time // at which OpenAt finds it; a whole second, unless an earlier state has that
	Label time.Time // the time that it had in another vault, as its writer claims; zero if it was not carried

	Opening bool      // it is the table before the first change of the month in which it was certified
	Changed time.Time // none of its transactions is later

	firstOpen uint64
	branch    branch
}

// Date returns the time of the data in the state.
func (s State) Date() time.Time { return cmp.Or(s.Label, s.At) }

// States returns those of some chosen commits that are states, in the order of their certified times.
func States(ctx context.Context, commits Commits, choose func(Commit) bool) (all []State, _ error) {
	standing, err := commits.Sync(ctx)
	if err != nil {
		return nil, err
	}
	line := newTimeline(newManifests(commits), standing)
	taken := map[int64]bool{}
	err = line.each(ctx, choose, func(h head) {
		at := line.second(h)
		if taken[at.Unix()] { // a second opens the first held state that has it
			at = h.exactTime()
		}
		taken[at.Unix()] = true
		all = append(all, State{
			Commit: h.Commit, At: at, Label: h.label(), Opening: h.isOpening(), Changed: time.UnixMilli(h.Time),
			firstOpen: h.End.Log, branch: h.Branch,
		})
	})
	return all, err
}

// HeldStates returns the states that a hold keeps now.
func HeldStates(ctx context.Context, commits Commits, now time.Time) ([]State, error) {
	all, err := States(ctx, commits, Commit.wasHeld) // one whose hold has ended still takes its second
	return slices.DeleteFunc(all, func(s State) bool { return !s.HeldUntil.After(now) }), err
}

// OpenState reads the table of one commit, and no later write. Dir is as for OpenNewest. The error may be ErrNoState.
func OpenState(ctx context.Context, commits Commits, entry ident.CID, dir string) (*Snapshot, error) {
	return withSnapshot(ctx, commits, dir, func(s *Snapshot, el election) error {
		var found head
		named := func(c Commit) bool { return c.Entry == entry && !c.Released }
		if err := newTimeline(s.manifests, el.Standing).each(ctx, named, func(h head) { found = h }); err != nil || found.Epoch == 0 {
			return cmp.Or(err, ErrNoState)
		}
		return s.loadAlone(ctx, found)
	})
}

// StateOf is OpenState, with the Snapshot's files in the Store's folder.
func (s *Store) StateOf(ctx context.Context, entry ident.CID) (*Snapshot, error) {
	dir := filepath.Join(s.cfg.Dir, pastDir)
	if err := linkguard.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return OpenState(ctx, s.ledger, entry, dir)
}

// ManifestSegments returns the segments that the rows of the Snapshot's commit were read from.
func (s *Snapshot) ManifestSegments() (all []ident.CID) {
	for _, l := range s.current().Logs {
		all = append(all, l.Segment)
	}
	return all
}

// MayKeep reports whether a state can refer to a log of the present table. It does if the table has needed the log without a break.
func (s *Store) MayKeep(state State, log uint64) bool {
	return log < state.firstOpen && s.current().Branch.shares(state.branch, log)
}

// Wrote reports whether a commit is of the Store's device.
func (s *Store) Wrote(c Commit) bool { return c.Lane == s.lane() }

// CommitLabelled is Commit for a table that is the copy of another vault's state of some date.
func (s *Store) CommitLabelled(ctx context.Context, date time.Time) (c Commit, err error) {
	e, err := s.writing()
	if err != nil {
		return c, err
	}
	err = e.inTurn(ctx, func(ctx context.Context) error {
		s.label.Store(date.UnixMilli())
		defer s.label.Store(0)
		err := e.commit(ctx, false)
		c = s.current().Commit
		return err
	})
	// No later write may fall into the second that names the state.
	bg.Sleep(ctx, min(c.Time.Truncate(time.Second).Sub(s.ledger.Now()), 0)+2*time.Second)
	return c, err
}
