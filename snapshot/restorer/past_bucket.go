package restorer

import (
	"context"
	"iter"
	"time"
)

// This file holds where a file's content is looked for among the earlier states of a bucket. Every moment has one.

// mostSingleKeys is how many states are opened for one file alone. Later ones list all that is restored, which costs
// more, and serves many files.
const mostSingleKeys = 16

// BucketOpener reads a bucket as it was at a time. If file is not empty, the State may lack all other paths.
type BucketOpener func(ctx context.Context, at time.Time, file string) (State, error)

// PastOfBucket returns the Past of a bucket that is restored as it was at a time; zero means now. ByKey says that one
// file is cheaper to open than all.
func PastOfBucket(open BucketOpener, restored time.Time, byKey bool) *Past {
	s := &bucketSearch{open: open, restored: restored, byKey: byKey, whole: map[int64]*pastState{}}
	s.past = &Past{candidates: s.candidates}
	return s.past
}

type bucketSearch struct {
	past     *Past
	open     BucketOpener
	restored time.Time
	byKey    bool
	whole    map[int64]*pastState // by the time in milliseconds
}

func (s *bucketSearch) candidates(_ context.Context, item sought) iter.Seq[*pastState] {
	times := []time.Time{
		item.visited,
		item.written,
		item.wanted.Add(-time.Millisecond), // the version that the wanted one has replaced
		item.modified.Add(time.Second),     // an object's date comes shortly before its transaction
	}
	return func(yield func(*pastState) bool) {
		asked := map[int64]bool{}
		for _, at := range times {
			if asked[at.UnixMilli()] || !s.isEarlier(at) {
				continue
			}
			asked[at.UnixMilli()] = true
			if state := s.stateAt(at, item.path); state != nil && !yield(state) {
				return
			}
		}
	}
}

func (s *bucketSearch) isEarlier(at time.Time) bool {
	if at.Unix() <= 0 {
		return false
	}
	return s.restored.IsZero() || at.Before(s.restored)
}

// stateAt returns nil once no more states may be opened.
func (s *bucketSearch) stateAt(at time.Time, file string) *pastState {
	if state := s.whole[at.UnixMilli()]; state != nil {
		return state
	}
	only := func(file string) *pastState {
		return &pastState{open: func(ctx context.Context) (State, error) { return s.open(ctx, at, file) }}
	}
	switch opened := len(s.past.opened); {
	case s.byKey && opened < mostSingleKeys:
		return only(file)
	case opened < mostStates:
		s.whole[at.UnixMilli()] = only("")
	}
	return s.whole[at.UnixMilli()]
}
