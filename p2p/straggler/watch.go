package straggler

import (
	"errors"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// ErrPassedOver is the cause with which the request to a straggler ends.
var ErrPassedOver = errors.New("the node shows no sign of life, and the others have answered")

// Signs tells whether nodes are alive. *p2p.Host is one.
type Signs interface {
	// Life returns when a byte last came from a node, and by when what was sent to it arrives at a fair rate.
	Life(node ident.PublicKey) (heard, due time.Time)
	// Lag returns how much later than usual a node's answers may come, because its round trips are slow.
	Lag(node ident.PublicKey) time.Duration
	// Probe asks a node for a sign of life, and does not wait for it.
	Probe(node ident.PublicKey)
}

// Watch remembers the stragglers of one run. A nil Watch is patient: it passes no node over.
// It is safe for concurrent use.
type Watch struct {
	signs Signs
	grace time.Duration

	mu     sync.Mutex
	passed map[ident.PublicKey]time.Time
	hedged map[ident.PublicKey]time.Time // those too whose slow line explains their silence
}

// New returns a Watch that lets a node be silent for the grace at least. It is nil without a grace.
func New(signs Signs, grace time.Duration) *Watch {
	if grace <= 0 {
		return nil
	}
	return &Watch{signs: signs, grace: grace, passed: map[ident.PublicKey]time.Time{}, hedged: map[ident.PublicKey]time.Time{}}
}

// PassedOver reports whether a node was passed over and has shown no sign of life since.
func (w *Watch) PassedOver(node ident.PublicKey) bool {
	return w != nil && w.isSilentSince(w.passed, node)
}

// Avoids is PassedOver for a read, which also leaves a slow node if others answer sooner.
func (w *Watch) Avoids(node ident.PublicKey) bool {
	if w == nil {
		return false
	}
	return w.isSilentSince(w.passed, node) || w.isSilentSince(w.hedged, node)
}

func (w *Watch) isSilentSince(times map[ident.PublicKey]time.Time, node ident.PublicKey) bool {
	heard, _ := w.signs.Life(node)
	w.mu.Lock()
	defer w.mu.Unlock()
	at, ok := times[node]
	return ok && !heard.After(at)
}

// Lag returns the most that any of some nodes may be later than usual.
func (w *Watch) Lag(nodes ...ident.PublicKey) (most time.Duration) {
	if w == nil {
		return 0
	}
	for _, node := range nodes {
		most = max(most, w.signs.Lag(node))
	}
	return most
}

func (w *Watch) passOver(node ident.PublicKey, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.passed[node] = now
}

// noteHedged passes a node over, unless its round trips are slow. Such a node must still get its shards.
func (w *Watch) noteHedged(node ident.PublicKey, now time.Time) {
	if w.signs.Lag(node) == 0 {
		w.passOver(node, now)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hedged[node] = now
}

// silence returns how long a node has owed a sign of life since it was asked.
func (w *Watch) silence(node ident.PublicKey, asked, now time.Time) time.Duration {
	heard, due := w.signs.Life(node)
	return min(now.Sub(asked), now.Sub(heard), now.Sub(due))
}
