package web

import (
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/vault/jobs"
)

// This file holds when the page leaves this machine's store alone: after its owner has stopped it, and while a job has
// its disk unmounted or may be about to unmount it.

// storeHold keeps this machine's store running while the page needs it.
type storeHold struct {
	take func() (release func()) // may be nil

	mu        sync.Mutex
	release   func()       // nil while the store is not held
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
