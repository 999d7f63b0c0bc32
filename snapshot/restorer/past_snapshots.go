package restorer

import (
	"context"
	"iter"
	"path"
	"slices"
	"sort"
	"time"
)

// This file holds where a file's content is looked for among earlier snapshots.

// newestSought is how many of the last snapshots are searched whatever a file's dates are.
const newestSought = 8

// Earlier is a snapshot from before the one that is restored.
type Earlier struct {
	Ended   time.Time                // when its backup ended, by its machine's clock
	MayHold func(folder string) bool // reports whether the backup can have files in a folder
	Open    func(context.Context) (State, error)
}

// PastOfSnapshots returns the Past that some snapshots make up. List returns them oldest first, and is called at most once.
func PastOfSnapshots(list func(context.Context) []Earlier) *Past {
	s := &snapshotSearch{list: list}
	s.past = &Past{candidates: s.candidates}
	return s.past
}

type snapshotSearch struct {
	past *Past
	list func(context.Context) []Earlier // nil once it was called
	all  []earlierState

	folder   string
	inFolder []earlierState // those of all that may hold folder
}

type earlierState struct {
	Earlier
	state *pastState
}

// holding returns the snapshots that can have files in a folder, oldest first.
func (s *snapshotSearch) holding(ctx context.Context, folder string) []earlierState {
	if s.list != nil {
		for _, e := range s.list(ctx) {
			s.all = append(s.all, earlierState{e, &pastState{open: e.Open}})
		}
		s.list = nil
	}
	if folder != s.folder {
		s.folder = folder
		s.inFolder = slices.DeleteFunc(slices.Clone(s.all), func(e earlierState) bool { return !e.MayHold(folder) })
	}
	return s.inFolder
}

func (s *snapshotSearch) candidates(ctx context.Context, item sought) iter.Seq[*pastState] {
	return func(yield func(*pastState) bool) {
		all := s.holding(ctx, path.Dir(item.path))
		for _, i := range likelyPlaces(all, item) {
			if i >= 0 && i < len(all) && !yield(all[i].state) {
				return
			}
		}
		if !item.modified.Before(item.wanted) { // it looks like later work, which is not worth a longer search
			return
		}
		if i := s.lastNotNewer(ctx, all, item); i >= 0 {
			yield(all[i].state)
		}
	}
}

// likelyPlaces returns indexes of snapshots, some of which may be out of range.
func likelyPlaces(all []earlierState, item sought) []int {
	firstAfter := func(t time.Time) int {
		return sort.Search(len(all), func(i int) bool { return !all[i].Ended.Before(t) })
	}
	last := len(all) - 1
	places := []int{
		last,                         // a nightly mirror has this one
		firstAfter(item.visited) - 1, // the latest at the time of the last restore
		firstAfter(item.written) - 1,
		firstAfter(item.modified), // the first that can have the file
	}
	for i := range newestSought {
		places = append(places, last-i)
	}
	return append(places, firstAfter(item.modified)+1) // the one before may have passed the file before it was written
}

// lastNotNewer finds, by halving, the last snapshot whose version is not dated after the item; -1 if there is none.
// That needs no clock to be right.
func (s *snapshotSearch) lastNotNewer(ctx context.Context, all []earlierState, item sought) int {
	firstNewer := sort.Search(len(all), func(i int) bool {
		n := s.past.nodeIn(ctx, all[i].state, item.path)
		return n != nil && n.MTime.Time().After(item.modified)
	})
	return firstNewer - 1
}
