package tablestore

import (
	"context"
	"errors"

	"holdfast/bucket/journal"
)

// This file holds the rule of what waits for a commit. A commit has the turn from its start to its end. It has the
// lane too, except during work that grows with the table.

// token is a lock whose wait can be given up.
type token chan struct{}

func newToken() token { return make(token, 1) }

// holding runs f with a token. Its context also ends with the epoch.
func (e *epoch) holding(ctx context.Context, t token, f func(context.Context) error) error {
	select {
	case t <- struct{}{}:
		defer func() { <-t }()
	case <-e.life.Done():
		return errRestarted
	case <-ctx.Done():
		return ctx.Err()
	}
	if t == e.lane { // the restart that may end a stall needs it too
		ctx = journal.Impatiently(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.life, cancel)()
	err := f(ctx)
	if errors.Is(err, ErrOtherWriter) || errors.Is(err, ErrReleased) {
		e.end(err)
	}
	return err
}

// inTurn runs f with the turn and the lane, so that no other state of the table is committed meanwhile.
func (e *epoch) inTurn(ctx context.Context, f func(context.Context) error) error {
	return e.holding(ctx, e.turn, func(ctx context.Context) error { return e.holding(ctx, e.lane, f) })
}

// offLane lets a rewind use the lane during long work of a commit. It is called within inTurn, while no commit is planned.
func (e *epoch) offLane(work func() error) error {
	<-e.lane
	defer func() { e.lane <- struct{}{} }()
	return work()
}
