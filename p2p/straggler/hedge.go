package straggler

import (
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// Hedge watches a request to one node, which the others could answer in its place. If the node is silent
// for the grace, all are probed. Once another has answered and the same time has passed again, the node is
// avoided and hangs is called, from another goroutine. Stop ends the watch; hangs may be running then.
func (w *Watch) Hedge(node ident.PublicKey, others []ident.PublicKey, hangs func()) (stop func()) {
	if w == nil {
		return func() {}
	}
	h := &hedge{watch: w, node: node, others: others, hangs: hangs, asked: time.Now()}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.timer = time.AfterFunc(w.grace, h.look)
	return h.stop
}

type hedge struct {
	watch  *Watch
	node   ident.PublicKey
	others []ident.PublicKey
	hangs  func()
	asked  time.Time

	mu               sync.Mutex
	timer            *time.Timer
	stopped          bool
	probed, answered time.Time // in the present silence; zero if not yet
}

func (h *hedge) stop() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopped = true
	h.timer.Stop()
}

func (h *hedge) look() {
	if now := time.Now(); h.due(now) {
		h.watch.noteHedged(h.node, now)
		h.hangs()
	}
}

// due reports whether the node hangs. If that is not known yet, it looks again a little later.
func (h *hedge) due(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.watch
	switch {
	case h.stopped:
		return false
	case w.silence(h.node, h.asked, now) < w.grace:
		h.probed, h.answered = time.Time{}, time.Time{}
	case h.probed.IsZero():
		h.probed = now
		w.signs.Probe(h.node)
		for _, other := range h.others {
			w.signs.Probe(other)
		}
	case h.answered.IsZero():
		if slices.ContainsFunc(h.others, h.heard) {
			h.answered = now
		}
	case now.Sub(h.answered) >= h.answered.Sub(h.probed):
		return true
	}
	h.timer.Reset(w.grace / looks)
	return false
}

func (h *hedge) heard(node ident.PublicKey) bool {
	at, _ := h.watch.signs.Life(node)
	return at.After(h.probed)
}
