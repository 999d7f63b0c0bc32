package index

import (
	"sync"
	"sync/atomic"
)

// settled is what all look-ups in one state of the file share. Reading and verifying it anew would take most of the
// time of a look-up for a single chunk.
type settled struct {
	state int // the number of the last update

	listing sync.Once
	runs    []run

	mu     sync.RWMutex
	frames map[uint64]frame
}

// mostFrames bounds the claims that are kept, at about 250 bytes each.
const mostFrames = 1 << 12

// lastSettled keeps the settled of the state that was read last.
type lastSettled struct{ atomic.Pointer[settled] }

func (l *lastSettled) of(state int) *settled {
	s := l.Load()
	if s == nil || s.state != state {
		s = &settled{state: state}
		l.Store(s)
	}
	return s
}

// runsIn is getRuns. The caller does not change the result.
func (s *settled) runsIn(t tx) []run {
	s.listing.Do(func() { s.runs = getRuns(t) })
	return s.runs
}

// frameIn is readFrame.
func (s *settled) frameIn(t tx, number uint64) frame {
	s.mu.RLock()
	f, ok := s.frames[number]
	s.mu.RUnlock()
	if ok {
		return f
	}
	f = readFrame(t, number)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frames == nil || len(s.frames) >= mostFrames {
		s.frames = map[uint64]frame{}
	}
	s.frames[number] = f
	return f
}
