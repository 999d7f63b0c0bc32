package web

import (
	"context"
	"sync"
	"sync/atomic"
)

// storeHold keeps this machine's store running while the page needs it.
type storeHold struct {
	take func() (release func()) // may be nil

	mu        sync.Mutex
	release   func() // nil while the store is not held
	isResting atomic.Bool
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
	h.isResting.Store(false)
}

// letGo allows the store to stop.
func (h *storeHold) letGo() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isResting.Store(true)
	if h.release != nil {
		h.release()
		h.release = nil
	}
}

func (h *storeHold) rests() bool { return h.isResting.Load() }

// isResting reports whether the owner has stopped a store that a vault uses. Any button of that vault starts it again.
func (s *Server) isResting(v *vaultState) bool {
	return s.store.rests() && len(s.askStore(v.name).Folders) > 0
}

func restingConcern() concern {
	return concern{Tone: still, Text: say("store_rests"), Next: say("store_rests_next", "button", say("check_again"))}
}

func stopStore(_ context.Context, o *order) (report, error) {
	o.store.letGo()
	if heard, err := o.run("store", "stop"); err != nil {
		o.store.hold()
		return o.failed(heard, err)
	}
	return succeed(say("unplug_done"), restingConcern().Next)
}
