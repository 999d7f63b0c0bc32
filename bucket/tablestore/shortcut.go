package tablestore

import (
	"bytes"
	"context"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/internal/wire"
)

// This file holds the rule of which records a read of some key ranges passes over.
//
// SPEC: A rewind passes over the records that change none of its keys, as far as the gateway's outline has them.

type guideKey struct{}

// Guiding returns a context in which reads of some rows use the outline of this Store's records.
func (s *Store) Guiding(ctx context.Context) context.Context {
	if s.local.outline.hasEnded() {
		_ = s.local.save() // keepSaving reports the failure, and more records are replayed
	}
	return context.WithValue(ctx, guideKey{}, s.local)
}

// guideOf returns nil outside Guiding.
func guideOf(ctx context.Context) *local {
	l, _ := ctx.Value(guideKey{}).(*local)
	return l
}

// mayFollow reports whether this copy applies the changes of any key with a prefix.
func (s *selected) mayFollow(prefix []byte) bool {
	next, _ := slices.BinarySearchFunc(s.ranges, prefix, bytes.Compare)
	hasRange := next < len(s.ranges) && bytes.HasPrefix(s.ranges[next], prefix)
	return hasRange || bytes.HasPrefix(s.deferred, prefix) || s.follows(prefix)
}

// shortcut returns a journal.Chain.Shortcut, or nil. It passes over consecutive passages while may allows that.
func (s *selected) shortcut(may func(first, next passage) bool) func(journal.Position) journal.Position {
	if s.guide == nil || len(s.ranges) == 0 {
		return nil
	}
	return func(at journal.Position) journal.Position {
		var first passage
		to, end := at, at
		// After an error, the passages so far still hold.
		_ = s.guide.walk(outlineBucket, passageKey(at), func(_ *view, key []byte, _ uint64, encoded []byte) error {
			var p passage
			isNext := bytes.Equal(key, passageKey(end)) || bytes.Equal(key, passageKey(end.NextLog()))
			if !isNext || wire.Decode(encoded, &p) != nil || !p.From.Same(end) {
				return errEnough
			}
			if end == at {
				first = p
			}
			if !may(first, p) || slices.ContainsFunc(p.Prefixes, s.mayFollow) {
				return errEnough
			}
			to, end = p.Last, p.End
			return nil
		})
		return to
	}
}
