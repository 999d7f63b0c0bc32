package tablestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

var errRewinding = fmt.Errorf("%w: %w", table.ErrUnavailable, table.ErrRewinding)

var errOtherRewind = errors.New("another rewind is running")

// Rewind makes the rows that have a prefix the same as in a Snapshot from At. It only appends, and can be repeated
// after an interruption. It needs no Commit before it.
//
// Other changes of those rows get table.ErrUnavailable meanwhile. Approve is called once the rows have come to rest,
// and its error ends the call before any change. One Rewind runs at a time.
func (s *Store) Rewind(ctx context.Context, past *Snapshot, prefix []byte, approve func() error) error {
	find := func() (Scope, error) { return Scope{Prefixes: [][]byte{prefix}}, nil }
	return s.RewindScope(ctx, past, find, func(Scope) (Undoing, error) {
		return func() iter.Seq2[Difference, error] { return Differences(ctx, past, s, prefix) }, approve()
	})
}

// Undoing begins a pass over the rows that a rewind writes. Their content is that of the past.
type Undoing func() iter.Seq2[Difference, error]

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
// Approve says what becomes of those.
func (s *Store) RewindScope(ctx context.Context, past *Snapshot, find func() (Scope, error), approve func(Scope) (Undoing, error)) error {
	if !s.rewinding.CompareAndSwap(nil, &Scope{}) {
		return errOtherRewind
	}
	defer s.rewinding.Store(nil)
	ctx = journal.Patiently(ctx)
	scope, err := s.bringToRest(ctx, find)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(scope.Prefixes, func(p []byte) bool { return !past.has(p) }) { // the rows that it lacks would be deleted
		return errors.New("the table of the past was loaded without some of the rows to rewind")
	}
	rows, err := approve(scope)
	if err != nil {
		return err
	}
	r, unpin, err := s.newRestorer(ctx, past, rows())
	defer unpin()
	if err != nil {
		return err
	}
	return r.restoreAll(ctx, rows())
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
