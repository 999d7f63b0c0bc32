package stall

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// Limit is how long a mount may leave a call unanswered. A disk that spins up needs less.
const Limit = time.Minute

const (
	// hurriedLimit takes the place of the limit once the work is to end.
	hurriedLimit = time.Second
	// steps divide a wait, so that the time in which the whole process was stopped counts for one step at most.
	steps = 4
	// slowRounds is how many times the limit a call may take while its mount answers probes.
	slowRounds = 5
	// maxMissed is how many calls in a row may take longer than that. A dead share can answer probes from its cache.
	maxMissed = 3
)

// ErrNoAnswer is the error of a call that was given up, and of all calls to a mount that was given up.
var ErrNoAnswer = errors.New("its mount does not answer")

// Watch holds what the mounts of one piece of work share.
type Watch struct {
	limit   time.Duration
	hurried chan struct{}
	hurry   sync.Once

	mu      sync.Mutex
	stalled []string
}

// NewWatch returns a watch whose mounts have a limit for each call.
func NewWatch(limit time.Duration) *Watch {
	return &Watch{limit: limit, hurried: make(chan struct{})}
}

// Hurry shortens the limit to a second, also for the calls that are waiting.
func (w *Watch) Hurry() { w.hurry.Do(func() { close(w.hurried) }) }

// Stalled returns the names of the mounts that have left a call unanswered.
func (w *Watch) Stalled() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return append([]string(nil), w.stalled...)
}

// Mount returns a new mount of the watch. It is given up with the first call that exceeds the limit.
func (w *Watch) Mount(name string) *Mount { return w.Probed(name, nil) }

// Probed is Mount for one that can be slow without being dead. The probe makes a small call, and reports whether it has succeeded.
func (w *Watch) Probed(name string, probe func() bool) *Mount {
	return &Mount{watch: w, name: name, probe: probe, stalled: make(chan struct{})}
}

// Mount is a file system whose calls fail together. It is safe for concurrent use. A nil Mount makes each call directly.
type Mount struct {
	watch   *Watch
	name    string
	probe   func() bool   // may be nil
	stalled chan struct{} // closed when the mount is given up
	once    sync.Once

	hung   atomic.Bool  // see HasHung
	missed atomic.Int32 // calls in a row that were given up
}

// Err returns ErrNoAnswer if the mount was given up, and otherwise nil.
func (m *Mount) Err() error {
	if m == nil {
		return nil
	}
	select {
	case <-m.stalled:
		return ErrNoAnswer
	default:
		return nil
	}
}

// HasHung reports whether any call was given up. That call may still hold locks, so no further one is safe unwatched.
func (m *Mount) HasHung() bool { return m != nil && m.hung.Load() }

// Delivered ends a row of calls that were given up. It is for an answer that a cache is unlikely to have given.
func (m *Mount) Delivered() {
	if m != nil {
		m.missed.Store(0)
	}
}

// abandon gives up one call. The mount goes with it, unless it is alive by its probe.
func (m *Mount) abandon(alive bool) {
	m.watch.mu.Lock()
	if !m.hung.Swap(true) {
		m.watch.stalled = append(m.watch.stalled, m.name)
	}
	m.watch.mu.Unlock()
	if m.missed.Add(1) >= maxMissed || !alive {
		m.once.Do(func() { close(m.stalled) })
	}
}

// await reports whether done was closed in time. Without a probe, that is within the limit.
func (m *Mount) await(done <-chan struct{}, probe func() bool) bool {
	for round := 1; ; round++ {
		ended, alive := m.awaitOnce(done, probe)
		switch {
		case ended && round > 1:
			m.Delivered()
			return true
		case ended:
			return true
		case !alive || round == slowRounds:
			m.abandon(alive)
			return false
		}
	}
}

// awaitOnce waits for the limit. Alive says that the mount has answered a probe in the second half of that time.
func (m *Mount) awaitOnce(done <-chan struct{}, probe func() bool) (ended, alive bool) {
	step, hurried := m.watch.limit/steps, m.watch.hurried
	timer := time.NewTimer(step)
	defer timer.Stop()
	var probed *pending[bool]
	for left := steps; left > 0; timer.Reset(step) {
		select {
		case <-done:
			return true, true
		case <-m.stalled:
			return false, false
		case <-hurried:
			step, hurried, probe, probed = min(step, hurriedLimit/steps), nil, nil, nil
			left = steps
		case <-timer.C:
			if left--; left == steps/2 && probe != nil {
				probed = startProbe(probe)
			}
		}
	}
	return false, probed != nil && probed.hasEnded() && probed.value
}

func startProbe(probe func() bool) *pending[bool] {
	return begin(func() (bool, error) { return probe(), nil }, nil)
}
