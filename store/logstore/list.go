package logstore

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// List implements logs.Holder. The caller has checked that a Writer is the lane's device.
func (s *Store) List(vault ident.CID, q logs.Query) logs.Listing {
	id := laneID{vault, q.From.Lane}
	out := logs.Listing{Silent: s.silent(id)}
	if q.Writer {
		s.hear(id)
	}
	l := s.lane(id)
	if l == nil {
		return out
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	out.Fenced, out.Abandoned = l.fenced, l.abandoned
	from, _ := l.search(q.From)
	for _, e := range l.entries[from:] {
		if q.Uncovered && e.covered() {
			continue
		}
		if out.More = len(out.Files) == logs.MaxListed; out.More {
			break
		}
		out.Files = append(out.Files, e.file())
	}
	return out
}

// Uncovered returns the logs of a vault that no certified shard here holds. It waits for appends under way.
func (s *Store) Uncovered(vault ident.CID) (files []logs.File) {
	s.eachActive(vault, func(e *entry) {
		if !e.covered() {
			files = append(files, e.file())
		}
	})
	slices.SortFunc(files, func(a, b logs.File) int { return a.Compare(b.Name) })
	return files
}

func (s *Store) eachActive(vault ident.CID, f func(e *entry)) {
	for _, l := range s.lanes(vault) {
		l.mu.Lock()
		for e := range l.active {
			f(e)
		}
		l.mu.Unlock()
	}
}

// hear notes that a lane's writer is alive.
func (s *Store) hear(id laneID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.heard[id]; !known && len(s.heard) >= maxHeard {
		for other := range s.heard {
			delete(s.heard, other)
			break
		}
	}
	s.heard[id] = s.stopwatch()
}

func (s *Store) silent(id laneID) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, known := s.heard[id]
	if !known {
		return -1
	}
	return max(0, s.stopwatch().Sub(last).Milliseconds())
}

func (s *Store) stopwatch() time.Time {
	if s.config.Stopwatch == nil {
		return time.Now()
	}
	return s.config.Stopwatch()
}
