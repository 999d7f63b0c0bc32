package tablestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"holdfast/internal/bucket/table"
)

var errRewinding = fmt.Errorf("%w: %w", table.ErrUnavailable, table.ErrRewinding)

var errOtherRewind = errors.New("another rewind is running")

// Rewind makes the rows that have a prefix the same as in a Snapshot from At. It only appends, and can be repeated
// after an interruption. Content that no commit has yet is appended again, so a Commit should precede At.
//
// Other changes of those rows get table.ErrUnavailable meanwhile. Approve is called once the rows have come to rest,
// and its error ends the call before any change. One Rewind runs at a time.
func (s *Store) Rewind(ctx context.Context, past *Snapshot, prefix []byte, approve func() error) error {
	find := func() (Scope, error) { return Scope{Prefixes: [][]byte{prefix}}, nil }
	return s.RewindScope(ctx, past, find, approve)
}

// Scope is the rows that a rewind changes.
type Scope struct {
	Prefixes [][]byte // of their keys; they ascend, and none begins with another
	Keep     []byte   // the key of another row, which may change but not go meanwhile; may be nil
}

// Disjoint returns the prefixes in ascending order, without those that begin with another.
func Disjoint(prefixes [][]byte) (kept [][]byte) {
	for _, p := range slices.SortedFunc(slices.Values(prefixes), bytes.Compare) {
		if len(kept) == 0 || !bytes.HasPrefix(p, kept[len(kept)-1]) {
			kept = append(kept, p)
		}
	}
	return kept
}

func (sc *Scope) has(key []byte) bool {
	i, found := slices.BinarySearchFunc(sc.Prefixes, key, bytes.Compare)
	return found || i > 0 && bytes.HasPrefix(key, sc.Prefixes[i-1])
}

// RewindScope is Rewind for rows that depend on the present table. Find is asked again until the rows that it names are at rest.
func (s *Store) RewindScope(ctx context.Context, past *Snapshot, find func() (Scope, error), approve func() error) error {
	if !s.rewinding.CompareAndSwap(nil, &Scope{}) {
		return errOtherRewind
	}
	defer s.rewinding.Store(nil)
	scope, err := s.bringToRest(ctx, find)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(scope.Prefixes, func(p []byte) bool { return !past.has(p) }) { // the rows that it lacks would be deleted
		return errors.New("the table of the past was loaded without some of the rows to rewind")
	}
	if err := approve(); err != nil {
		return err
	}
	rows := Differences(ctx, past, s, scope.Prefixes...)
	r, unpin, err := s.newRestorer(ctx, past, rows)
	defer unpin()
	if err != nil {
		return err
	}
	return r.restoreAll(ctx, rows)
}

// bringToRest returns a Scope that no transaction changes any more. A write that was under way may have widened it.
func (s *Store) bringToRest(ctx context.Context, find func() (Scope, error)) (Scope, error) {
	for {
		scope, err := find()
		if err != nil || slices.EqualFunc(scope.Prefixes, s.rewinding.Load().Prefixes, bytes.Equal) {
			return scope, err
		}
		s.rewinding.Store(&scope)
		if err := s.Update(ctx, func(table.Tx) error { return nil }); err != nil {
			return scope, err
		}
	}
}

// resting reports whether only a rewind may make a change now.
func (s *Store) resting(c *change) bool {
	scope := s.rewinding.Load()
	return scope != nil && (scope.has(c.Key) || c.gone && bytes.Equal(c.Key, scope.Keep))
}

// sharedLogs returns the committed logs that the differing old rows name, as far as their numbers mean the same today.
func (s *Store) sharedLogs(past *Snapshot, rows iter.Seq2[Difference, error]) (map[uint64]closedLog, error) {
	shared, then, now := map[uint64]closedLog{}, past.current(), s.current()
	for d, err := range rows {
		if err != nil {
			return nil, err
		}
		for _, c := range d.Then.Chunks {
			if _, done := shared[c.Log]; done || c.Log >= now.End.Log || !now.Branch.shares(then.Branch, c.Log) {
				continue
			}
			old, committed := past.closedLog(c.Log)
			if present, known := s.closedLog(c.Log); committed && (!known || present == old) {
				shared[c.Log] = old
			}
		}
	}
	return shared, nil
}

// revive lets rows name old logs again, until unpin is called.
//
// SPEC: A rewind first makes a commit without an epoch that refers to the old segments. Only then does it give their
// logs rows again, and every commit refers to them until the rewind ends.
func (e *epoch) revive(ctx context.Context, old []closedLog) (unpin func(), err error) {
	u := &upload{store: e.store, epoch: e}
	if len(old) == 0 {
		return u.Close, nil
	}
	return u.Close, e.beside(ctx, func(ctx context.Context) error {
		if _, err := e.aside(ctx, old, nil); err != nil {
			return err
		}
		for _, l := range old {
			e.store.remember(l)
			e.store.pins.add(l.Number, 1)
			u.pinned = append(u.pinned, l.Number)
		}
		return e.mapLogs(ctx, e.store.current().End.Log)
	})
}
