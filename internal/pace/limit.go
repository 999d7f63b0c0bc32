package pace

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// Within is context.WithTimeout for work that waits for other machines. The limit grows with the round trips of the
// line that the work turns out to use: see Trips.Heed. So the context names no deadline of its own.
func Within(ctx context.Context, usual time.Duration) (context.Context, context.CancelFunc) {
	return newLimit(ctx, usual, tripsInWork, nil)
}

// Within is the function of that name, for work on this line.
func (t *Trips) Within(ctx context.Context, usual time.Duration) (context.Context, context.CancelFunc) {
	t.Heed(ctx)
	return newLimit(ctx, usual, tripsInWork, t)
}

// ForAnswer is Within for a single round trip.
func (t *Trips) ForAnswer(ctx context.Context, usual time.Duration) (context.Context, context.CancelFunc) {
	t.Heed(ctx)
	return newLimit(ctx, usual, tripsInAnswer, t)
}

// AfterFunc is time.AfterFunc for a wait that grows like the limit of a context from Within.
func AfterFunc(ctx context.Context, usual time.Duration, f func()) (stop func()) {
	var line *Trips
	if l := limitOf(ctx); l != nil {
		line = l.line.Load()
	}
	wait, cancel := newLimit(context.WithoutCancel(ctx), usual, tripsInWork, line)
	stopWaiting := context.AfterFunc(wait, f)
	return func() {
		stopWaiting()
		cancel()
	}
}

// Heed says that the work under a context uses this line. All its limits then grow with the line's round trips.
func (t *Trips) Heed(ctx context.Context) {
	if m := Of(ctx); m != nil {
		m.line.Store(t)
	}
	for l := limitOf(ctx); l != nil; l = limitOf(l.Context) {
		l.line.Store(t)
	}
}

// Timed is a stream that knows the round trips of its machine's line.
type Timed interface {
	// Trips may return nil.
	Trips() *Trips
}

type limitKey struct{}

func limitOf(ctx context.Context) *limit {
	l, _ := ctx.Value(limitKey{}).(*limit)
	return l
}

var errExpired = errors.New("the limit is over")

// limit is a context that ends with context.DeadlineExceeded, at a time that is not known in advance.
type limit struct {
	context.Context                 // the parent
	running         context.Context // hidden from derived contexts, which would take its error for their own
	stop            context.CancelCauseFunc
	usualEnd        time.Time
	trips           int
	line            atomic.Pointer[Trips]

	mu    sync.Mutex
	timer *time.Timer
}

func newLimit(parent context.Context, usual time.Duration, trips int, line *Trips) (context.Context, context.CancelFunc) {
	l := &limit{Context: parent, usualEnd: time.Now().Add(usual), trips: trips}
	l.running, l.stop = context.WithCancelCause(parent)
	l.line.Store(line)
	if usual <= 0 {
		l.stop(errExpired)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = time.AfterFunc(usual, l.look)
	return l, l.cancel
}

func (l *limit) look() {
	l.mu.Lock()
	defer l.mu.Unlock()
	left := time.Until(l.usualEnd) + l.line.Load().stretch(l.trips)
	if left <= 0 || l.running.Err() != nil {
		l.stop(errExpired)
		return
	}
	l.timer.Reset(left)
}

func (l *limit) cancel() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer.Stop()
	l.stop(nil)
}

// Done implements context.Context.
func (l *limit) Done() <-chan struct{} { return l.running.Done() }

// Err implements context.Context.
func (l *limit) Err() error {
	err := l.running.Err()
	if err != nil && errors.Is(context.Cause(l.running), errExpired) {
		return context.DeadlineExceeded
	}
	return err
}

// Value implements context.Context.
func (l *limit) Value(key any) any {
	if key == (limitKey{}) {
		return l
	}
	return l.Context.Value(key)
}

// AfterFunc spares each derived context a goroutine.
func (l *limit) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(l.running, f) }
