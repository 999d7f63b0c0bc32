package pace

import (
	"sync"
	"sync/atomic"
	"time"
)

// arrivals knows what was asked for and how much has come. On a small line an answer waits
// for those before it, and its holder is not slow: another one would be no faster.
type arrivals struct {
	received func() int64 // of the whole line
	owed     atomic.Int64 // bytes that were asked for and whose answers are not complete
}

// share is one request's place among others.
type share struct {
	of   *arrivals
	n    int64
	from int64 // what had been received before

	mu   sync.Mutex
	owed int64 // the most that was under way beside it
	seen int64
	at   time.Time // when seen was last found to grow
	over bool
}

// Still is how long nothing may come before a line counts as idle.
const Still = time.Second

// begin enters a request for n bytes. The caller ends it. Nil counts nothing.
func (a *arrivals) begin(n int64) *share {
	if a == nil {
		return nil
	}
	a.owed.Add(n)
	now := a.received()
	return &share{of: a, n: n, from: now, seen: now}
}

// waits reports whether the line is busy, and has not yet brought all that was asked for
// beside this, with half as much again for those who get less of it than others.
func (s *share) waits() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.of.received(); now > s.seen {
		s.seen, s.at = now, time.Now()
	}
	s.owed = max(s.owed, s.of.owed.Load())
	return s.seen-s.from < s.owed*3/2 && !s.at.IsZero() && time.Since(s.at) < Still
}

func (s *share) end() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		s.over = true
		s.of.owed.Add(-s.n)
	}
}
