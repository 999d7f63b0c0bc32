package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/object"
)

// Line is this machine's way to the nodes. Work that has begun waits while it is cut. It is
// safe for concurrent use.
type Line struct {
	host   *p2p.Host
	serves bool  // see local.Options.Serves
	before int64 // bytes that a shared host had received before this session

	mu       sync.Mutex
	waiting  int       // calls of Await
	since    time.Time // of the first of them
	gaveUp   time.Time // when the last of them gave up; zero if the network came back
	cameBack time.Time // when the last outage ended
}

// How long a run that has begun waits for the network, and how often it looks.
const (
	awayLimit   = 24 * time.Hour
	awayServing = time.Minute
	awayPause   = time.Second
	awayLongest = 15 * time.Second
	awaySettle  = time.Minute
)

// Sent implements object.Line.
func (l *Line) Sent() int64 { return l.host.Sent() }

// Received implements object.Line.
func (l *Line) Received() int64 { return l.host.Received() - l.before }

// Silent implements object.Line.
func (l *Line) Silent() time.Duration { return l.host.Silent() }

// InReach implements object.Line.
func (l *Line) InReach(ctx context.Context) bool { return l.host.InReach(ctx) }

// IsNear reports whether a node is known to run on this machine.
func (l *Line) IsNear(node ident.PublicKey) bool { return l.host.IsNear(node) }

// Await implements object.Line.
func (l *Line) Await(ctx context.Context) (err error) {
	l.begin()
	defer func() { l.end(err == nil) }()
	for pause := awayPause; ; pause = min(2*pause, awayLongest) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if l.host.InReach(ctx) {
			return nil
		}
		if away := l.Away(); away > awayLimit || l.serves && away > awayServing {
			return fmt.Errorf("%w for %s", poll.ErrNetwork, away.Truncate(time.Minute))
		}
	}
}

// WasAway reports whether the network was out of reach, and returns when it is back. Not all nodes
// answer again at once, so for awaySettle after an outage it says yes, after a pause.
func (l *Line) WasAway(ctx context.Context) bool {
	if l.settling() {
		return bg.Sleep(ctx, awayPause)
	}
	return ctx.Err() == nil && !l.InReach(ctx) && l.Await(ctx) == nil
}

func (l *Line) settling() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.cameBack) < awaySettle
}

// SyncPatiently is Sync for a run that writes: if the network goes away when a node has already
// answered, it waits until it is back. Where none has, the run has not begun, and ends.
func (rep *Replica) SyncPatiently(ctx context.Context) (poll.Standing, error) {
	for again := false; ; again = true {
		st, err := rep.Sync(ctx)
		if !errors.Is(err, poll.ErrNetwork) || rep.Line.Received() == 0 {
			return st, err
		}
		if rep.Line.InReach(ctx) {
			if again {
				return st, err // the members are silent, and not the line
			}
			continue // it may have come back just now
		}
		rep.Warn("no node can be reached any more; waiting to resume when the network is back")
		if rep.Line.Await(ctx) != nil {
			return st, err
		}
	}
}

// begin counts a call. What is tried once more when all have given up waits for the same outage.
func (l *Line) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting++; l.waiting == 1 && time.Since(l.gaveUp) > time.Minute {
		l.since = time.Now()
	}
}

func (l *Line) end(back bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting--
	if l.gaveUp = time.Now(); back {
		l.gaveUp, l.cameBack = time.Time{}, l.gaveUp
	}
}

// Away is how long the network has been out of reach; 0 if it is not, as far as is known.
func (l *Line) Away() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting == 0 {
		return 0
	}
	return max(time.Since(l.since), 1)
}

// ObjectLine returns the line for readers and writers; nil without a network.
func (rep *Replica) ObjectLine() object.Line {
	if rep.Line == nil {
		return nil
	}
	return rep.Line
}
