package web

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/vault/jobs"
)

// This file holds when the page leaves this machine's store alone: after its owner has stopped it, while a job has
// its disk unmounted or may be about to unmount it, and while no browser looks.

// idleAfter is how long the store is held after the last request. A visible page renews itself more often.
const idleAfter = 3 * liveSlow

// storeHold keeps this machine's store running while the page needs it.
type storeHold struct {
	take func() (release func()) // may be nil

	mu        sync.Mutex
	release   func()       // nil while the store is not held
	requests  int          // that are being answered
	lastUsed  time.Time    // when the last one ended
	isStopped atomic.Bool  // by its owner
	lent      atomic.Int64 // to so many jobs that the page runs, whose after hooks may stop it
}

// hold starts the store if it does not run. It is called again when a command may have given this machine one.
func (h *storeHold) hold() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.release != nil {
		defer h.release()
	}
	if h.take != nil {
		h.release = h.take()
	}
	h.isStopped.Store(false)
}

// letGo allows the store to stop, until the next hold.
func (h *storeHold) letGo() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isStopped.Store(true)
	h.drop()
}

// drop is called under the lock.
func (h *storeHold) drop() {
	if h.release != nil {
		h.release()
		h.release = nil
	}
}

// tendStore lets go of the store for as long as a job needs that, and then holds it again.
func (s *Server) tendStore() {
	h := &s.store
	if h.take == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	names, _ := s.names() // the first page says why
	hasUnmounter := slices.ContainsFunc(names, func(name string) bool {
		_, found := s.unmounterOf(s.vault(name))
		return found
	})
	switch {
	case hasUnmounter, h.lent.Load() > 0:
		h.drop()
	case h.release == nil && !h.isStopped.Load():
		h.release = h.take()
	}
}

// useStore tends the store for a request, which lasts until done is called.
func (s *Server) useStore() (done func()) {
	count := func(more int) {
		s.store.mu.Lock()
		defer s.store.mu.Unlock()
		s.store.requests += more
		s.store.lastUsed = s.now()
	}
	count(1)
	s.tendStore()
	return func() { count(-1) }
}

// watchIdleness calls letGoIfIdle until ctx ends.
func (s *Server) watchIdleness(ctx context.Context) error {
	for bg.Sleep(ctx, liveSlow) {
		s.letGoIfIdle()
	}
	return nil
}

// letGoIfIdle allows the store to stop, until the next request.
//
// SPEC: It also lets go once no browser has asked for 15 seconds, unless it has work running.
func (s *Server) letGoIfIdle() {
	if s.hasRunningTask() {
		return
	}
	h := &s.store
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.requests == 0 && s.now().Sub(h.lastUsed).Abs() >= idleAfter {
		h.drop()
	}
}

// lendStore lets go of the store until takeBack is called.
func (s *Server) lendStore() (takeBack func()) {
	s.store.lent.Add(1)
	s.tendStore()
	return func() {
		s.store.lent.Add(-1)
		s.tendStore()
	}
}

// unmounterOf returns the job that has unmounted a disk of a vault, or has mounted it for a run that goes on now.
func (s *Server) unmounterOf(v *vaultState) (_ jobs.State, found bool) {
	for _, j := range s.recordedJobs(v) {
		if j.Open && j.ExcusesDisk() {
			return j, true
		}
	}
	if s.cfg.UnmountedBy == nil {
		return jobs.State{}, false
	}
	return s.cfg.UnmountedBy(v.name)
}

func (s *Server) usesStore(v *vaultState) bool { return len(s.askStore(v.name).Folders) > 0 }

// isStopped reports whether the owner has stopped a store that a vault uses. Any button of that vault starts it again.
func (s *Server) isStopped(v *vaultState) bool { return s.store.isStopped.Load() && s.usesStore(v) }

// restOf says why a vault is not asked now. That is no alarm.
func (s *Server) restOf(v *vaultState) (_ concern, isResting bool) {
	if j, found := s.unmounterOf(v); found {
		return concern{Tone: still, Text: say("store_unmounted", "job", j.Name, "names", j.Unmounted), Next: say("store_unmounted_next")}, true
	}
	return concern{Tone: still, Text: say("store_rests"), Next: nextAfterStop()}, s.isStopped(v)
}
