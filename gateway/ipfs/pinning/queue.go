package pinning

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"holdfast/gateway/ipfs"
)

// An attempt is open from its start to its end, and needs a turn except while its origin is silent.
// Repeated attempts may fill only half of the open places, so that they leave room for new pins.
const (
	pinsAtOnce  = 4
	maxOpen     = 64
	maxOpenPeer = 16 // of pins that have the same first origin, or none
)

const (
	retryAfter   = 30 * time.Second // a failure of the table
	refreshEvery = time.Minute
)

// job is a pin that this process has begun. Its fields are guarded by Service.mu, but fetching belongs to the open attempt.
type job struct {
	fetching *ipfs.Fetching
	peer     string
	cancel   context.CancelFunc // nil between attempts
	due      time.Time
}

// Run completes queued pins, also those of an earlier process, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var attempts sync.WaitGroup
	defer attempts.Wait()
	refresh := time.NewTicker(refreshEvery)
	defer refresh.Stop()
	for ctx.Err() == nil {
		var turn chan<- struct{}
		next, wait := s.choose(ctx)
		if next.ID != "" {
			turn = s.turns
		}
		select {
		case turn <- struct{}{}:
			attempts.Go(s.open(ctx, next))
		case <-refresh.C:
			s.report(ctx, s.index.Refresh(ctx))
		case <-time.After(wait):
		case <-s.wake:
		case <-ctx.Done():
		}
	}
}

// choose returns the oldest new pin that may start, or else the pin whose next attempt is due longest.
// The ID is empty if there is neither. Wait is the time until a further attempt becomes due.
func (s *Service) choose(ctx context.Context) (next ipfs.Entry, wait time.Duration) {
	queued, err := s.index.Queued(ctx)
	if s.report(ctx, err); err != nil || !s.config.Store.State().Writable {
		return next, retryAfter
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetAllBut(queued)
	open, byPeer := s.countOpen()
	now, soonest := time.Now(), time.Duration(1)
	wait = retryAfter
	for _, e := range queued {
		switch j := s.jobs[e.ID]; {
		case j == nil:
			if open < maxOpen && byPeer[e.Peer] < maxOpenPeer {
				return e, wait
			}
		case j.cancel != nil:
		case j.due.After(now):
			wait = min(wait, j.due.Sub(now))
		case j.due.Sub(now) < soonest && open < maxOpen/2 && byPeer[e.Peer] < maxOpenPeer/2:
			next, soonest = e, j.due.Sub(now)
		}
	}
	return next, wait
}

// forgetAllBut drops the jobs of pins that are finished, or were removed while they waited.
func (s *Service) forgetAllBut(queued []ipfs.Entry) {
	kept := make(map[string]bool, len(s.jobs))
	for _, e := range queued {
		if s.jobs[e.ID] != nil {
			kept[e.ID] = true
		}
	}
	maps.DeleteFunc(s.jobs, func(id string, j *job) bool { return j.cancel == nil && !kept[id] })
}

func (s *Service) countOpen() (open int, byPeer map[string]int) {
	byPeer = map[string]int{}
	for _, j := range s.jobs {
		if j.cancel != nil {
			open++
			byPeer[j.peer]++
		}
	}
	return open, byPeer
}

// open returns an attempt that has a turn, and gives it back at its end.
func (s *Service) open(ctx context.Context, e ipfs.Entry) (attempt func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	j := s.jobs[e.ID]
	if j == nil {
		j = &job{peer: e.Peer, fetching: &ipfs.Fetching{Store: s.config.Store, Limits: s.config.Limits, Idle: s.lendTurn}}
		s.jobs[e.ID] = j
	}
	ctx, cancel := context.WithCancel(ctx)
	j.cancel = cancel
	return func() {
		due, err := s.attempt(ctx, e.ID, j.fetching)
		if s.report(ctx, err); due.IsZero() || err != nil { // a finished pin is forgotten before then
			due = time.Now().Add(retryAfter)
		}
		cancel()
		s.mu.Lock()
		j.cancel, j.due = nil, due
		s.mu.Unlock()
		<-s.turns
		s.wakeUp()
	}
}

func (s *Service) lendTurn() (resume func()) {
	<-s.turns
	return func() { s.turns <- struct{}{} }
}

// attempt returns when the next one is due, or zero if the pin is finished.
func (s *Service) attempt(ctx context.Context, id string, f *ipfs.Fetching) (due time.Time, err error) {
	p, err := ipfs.GetPin(ctx, s.config.Store, id)
	if err != nil || p.Status != ipfs.Queued {
		return due, err
	}
	origins, done := s.config.Origins(p)
	defer done()
	if p, due, err = f.Attempt(ctx, p, origins); err != nil {
		return due, fmt.Errorf("pin %s: %w", p.Root, err)
	}
	if p.Status != ipfs.Queued && s.config.Finished != nil {
		s.config.Finished(p)
	}
	return due, nil
}

// stop ends the open attempt of a pin that was removed or replaced.
func (s *Service) stop(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j := s.jobs[id]; j != nil && j.cancel != nil {
		j.cancel()
	}
}

func (s *Service) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// status returns a pin's status as the API names it.
func (s *Service) status(p ipfs.Pin) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.Status == ipfs.Queued && s.jobs[p.ID] != nil {
		return pinning
	}
	return string(p.Status)
}
