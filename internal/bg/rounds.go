package bg

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/syncmap"
)

// Rounds knows the loops that run under one context, so that a caller with a clock of its own can run their rounds
// without waiting for their timers. The zero value knows none.
type Rounds struct {
	// Beat, if set, makes all loops with a shorter interval run together, that often. An idle process with many
	// loops spends most of its time on waking up.
	Beat time.Duration
	// Doze, if set, can hold the timers of all loops.
	Doze *Doze

	loops syncmap.Map // the keys are *Loop
}

// stretch returns how long a loop waits in place of d. R may be nil.
func (r *Rounds) stretch(d time.Duration) time.Duration {
	if r == nil || d <= 0 || d >= r.Beat {
		return d
	}
	now := time.Now()
	return now.Truncate(r.Beat).Add(r.Beat).Sub(now)
}

type roundsKey struct{}

// WithRounds returns a context whose loops are known to r, which may be nil.
func WithRounds(ctx context.Context, r *Rounds) context.Context {
	return context.WithValue(ctx, roundsKey{}, r)
}

// RoundsOf returns what WithRounds has put into the context, or nil.
func RoundsOf(ctx context.Context) *Rounds {
	r, _ := ctx.Value(roundsKey{}).(*Rounds)
	return r
}

// DozeOf returns the Doze of the context's Rounds, or nil.
func DozeOf(ctx context.Context) *Doze {
	if r := RoundsOf(ctx); r != nil {
		return r.Doze
	}
	return nil
}

// Call runs one round of each loop that has the name, one after another. It returns how many there were, and their errors.
func (r *Rounds) Call(ctx context.Context, name string) (called int, failed error) {
	for key := range r.loops.Range {
		if l, ok := key.(*Loop); ok && l.name == name {
			if err := l.TriggerWait(ctx); !errors.Is(err, ErrStopped) {
				called, failed = called+1, errors.Join(failed, err)
			}
		}
	}
	return called, failed
}
