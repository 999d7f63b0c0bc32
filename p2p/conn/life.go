package conn

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/pace"
)

// A peer that is still receiving sends nothing, and a probe waits behind what it receives. So bytes that were
// written earn it time: at fairRate, beyond the first freeBacklog of that time, up to mostBacklog.
const (
	fairRate    = 32 << 10 // bytes a second
	freeBacklog = time.Second
	mostBacklog = 15 * time.Second
)

// thinRate is the rate below which that is too little. A line that is hardly faster than fairRate saves up no time.
const thinRate = 2 * fairRate

// life is what all connections to one peer have shown of it. A nil life notes nothing.
type life struct {
	mu    sync.Mutex
	heard time.Time
	due   time.Time
	trips pace.Trips
}

func (l *life) hear() {
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.heard = time.Now()
	}
}

func (l *life) send(n int) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	backlog := max(l.due.Sub(now), -freeBacklog) + time.Duration(n)*time.Second/fairRate
	if lag := l.trips.Lag(); n >= bulkWrite && lag > 0 { // TCP sends the rest only when the first packets are acknowledged
		backlog = max(backlog, lag/2)
	}
	l.due = now.Add(min(backlog, mostBacklog))
}

// waited takes in a write that has ended well. If it had to wait for a thin line, the peer's system is taking bytes,
// and a whole buffer of them is still ahead of any probe.
//
// SPEC: Each piece of data that has waited for room in the system's buffer, and then left at under 64 KiB/s, earns the whole 15 seconds.
func (l *life) waited(n int, took time.Duration) {
	isThin := n >= bulkWrite && took > time.Duration(n)*time.Second/thinRate
	if l == nil || !isThin {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due = time.Now().Add(mostBacklog)
}

// KeepLives makes Life work. It is for a client, which meets few peers, and is called before the first connection.
func (t *Traffic) KeepLives() { t.lives = map[peer.ID]*life{} }

// Life returns when a byte last came from a peer, in a handshake too, and by when what was written to it
// arrives at a fair rate. Both are zero for a peer that was never connected.
func (t *Traffic) Life(p peer.ID) (heard, due time.Time) {
	l := t.knownLife(p)
	if l == nil {
		return heard, due
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.heard, l.due
}

// NoteTrip takes in a round trip to a peer that has just ended.
func (t *Traffic) NoteTrip(p peer.ID, trip time.Duration) {
	if l := t.knownLife(p); l != nil {
		l.trips.Note(trip)
	}
}

// Lag returns how much later than usual a peer's answers may come, by its own round trips.
func (t *Traffic) Lag(p peer.ID) time.Duration {
	if l := t.knownLife(p); l != nil {
		return l.trips.Lag()
	}
	return 0
}

func (t *Traffic) knownLife(p peer.ID) *life {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lives[p]
}

// lifeOf is called for each new connection. Only the first counts as a sign of life: the system accepts
// connections for a program that hangs.
func (t *Traffic) lifeOf(p peer.ID) *life {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lives != nil && p != "" && t.lives[p] == nil {
		t.lives[p] = &life{heard: time.Now()}
	}
	return t.lives[p]
}
