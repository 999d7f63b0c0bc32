package bg

import (
	"context"
	"errors"
	"sync"
)

// Rounds knows the loops that run under one context, so that a caller with a clock of its own can run their rounds
// without waiting for their timers. The zero value knows none.
type Rounds struct {
	loops sync.Map // the keys are *Loop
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
