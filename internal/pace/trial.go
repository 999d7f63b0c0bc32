package pace

import (
	"maps"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of when a further source replaces a slow one.
//
// SPEC: A further holder gets a trial of three seconds or 1 MiB.

const (
	trialTime  = 3 * time.Second
	trialBytes = 1 << 20
	trialRest  = 30 * time.Second // after a trial that changed nothing
	trialLook  = 100 * time.Millisecond
)

// isTried reports whether a download has shown enough to be compared.
func (r reading) isTried() bool { return r.age >= trialTime || r.bytes >= trialBytes }

// Trials keeps many downloads from one slow line from each trying another source. The zero value is ready,
// and it is safe for concurrent use.
type Trials struct {
	mu   sync.Mutex
	next map[ident.PublicKey]time.Time // before which a node is not challenged; zero while it is
}

// begin reports whether a download from a node may be challenged now. If so, the caller calls end.
// The node's rest does not protect a download that is stuck.
func (t *Trials) begin(node ident.PublicKey, stuck bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(t.next, func(_ ident.PublicKey, at time.Time) bool { return !at.IsZero() && !now.Before(at) })
	until, spared := t.next[node]
	yields := stuck && !until.IsZero()
	if spared && !yields {
		return false
	}
	if t.next == nil {
		t.next = map[ident.PublicKey]time.Time{}
	}
	t.next[node] = time.Time{}
	return true
}

// end ends a challenge. A node that has withstood it is left alone for a while.
func (t *Trials) end(node ident.PublicKey, withstood bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if withstood {
		t.next[node] = time.Now().Add(trialRest)
	} else {
		delete(t.next, node)
	}
}

// Download is a transfer from a node that is under way.
type Download struct {
	Node  ident.PublicKey
	Meter *Meter
	Done  <-chan struct{} // closed when it has ended
	Err   func() error    // how it has ended
}

// Race is a trial of a source that is known to be faster, or likely to be. Any number may run at once.
// It reports whether the challenger has won, and the caller ends the loser.
func Race(challenger, slow Download) (won bool) {
	won, _ = outruns(challenger, slow)
	return won
}

// outruns waits for the end of a trial. It reports whether the challenger is to go on instead of the slow download,
// and otherwise whether that has withstood a working source.
func outruns(challenger, slow Download) (wins, withstood bool) {
	look := time.NewTicker(trialLook)
	defer look.Stop()
	for {
		select {
		case <-slow.Done:
			return slow.Err() != nil, slow.Err() == nil
		case <-challenger.Done:
			return challenger.Err() == nil, false
		case <-look.C:
		}
		if r := challenger.Meter.read(); r.isTried() {
			wins = r.left() < slow.Meter.read().left()
			return wins, !wins
		}
	}
}
