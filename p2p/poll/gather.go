package poll

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/straggler"
)

// Answer is what one member said, or why it said nothing.
type Answer[T any] struct {
	Member ledger.Member
	Value  T
	Err    error
}

// Wait says when to stop waiting for members.
type Wait struct {
	Enough int           // answers without error that are needed
	Grace  time.Duration // how long the others may still take after that
	Limit  time.Duration // how long to wait at all

	// Beside is how many answers without error show that the members that are left hang: they
	// have BesideOthers more, or three times what the others took, and more on a slow line. 0 is no bound.
	Beside int

	// Absent reports a member that is known to be down. When enough have answered and only such
	// members are left, they have AskGrace instead of Grace. It may be nil.
	Absent func(ledger.Member) bool

	stragglers *straggler.Watch // see Council.Promptly
	suffice    int              // answers without error that settle the verdict
}

// BesideOthers is the least that late members are waited for after Wait.Beside others have answered.
const BesideOthers = 3 * time.Second

// Gather asks all members at once and returns their answers in the members' order.
// It comes back when all have answered, when enough have and the grace is over, when the rest is
// late beside the others, or at the limit; whoever has not answered by then has the context's
// error. It waits for everything that it started.
func Gather[T any](ctx context.Context, members []ledger.Member, w Wait, ask func(context.Context, ledger.Member) (T, error)) []Answer[T] {
	ctx, cancel := pace.Within(ctx, w.Limit)
	defer cancel()
	round := w.stragglers.Begin()
	defer round.End()
	answer := func(m ledger.Member) Answer[T] {
		ctx, done := round.Ask(ctx, m.Node)
		defer done()
		v, err := ask(ctx, m)
		return Answer[T]{m, v, err}
	}
	out, left := make([]Answer[T], len(members)), maps.Collect(slices.All(members))
	good, begun := 0, time.Now()
	for i, a := range fan.Out(members, answer) {
		out[i] = a
		delete(left, i)
		if a.Err == nil {
			good++
		}
		if good >= w.suffice {
			round.Suffice()
		}
		if good == w.Enough && a.Err == nil {
			grace := time.AfterFunc(w.Grace+w.lagOf(left), cancel)
			defer grace.Stop()
		}
		if good == w.Beside && a.Err == nil {
			stop := pace.AfterFunc(ctx, max(BesideOthers, 3*time.Since(begun)), cancel)
			defer stop()
		}
		if good >= w.Enough && w.Absent != nil && allAbsent(left, w.Absent) {
			short := time.AfterFunc(AskGrace, cancel)
			defer short.Stop()
		}
	}
	return out
}

// tripsInGrace is how many answers a late member may still owe: its vote and its ack.
const tripsInGrace = 2

// lagOf returns how much longer than the grace some members may take, because their own round trips are slow.
func (w Wait) lagOf(members map[int]ledger.Member) (lag time.Duration) {
	for _, m := range members {
		lag = max(lag, tripsInGrace*w.stragglers.Lag(m.Node))
	}
	return lag
}

func allAbsent(members map[int]ledger.Member, absent func(ledger.Member) bool) bool {
	for _, m := range members {
		if !absent(m) {
			return false
		}
	}
	return true
}

// Succeeded counts the answers without error.
func Succeeded[T any](answers []Answer[T]) int {
	n := 0
	for _, a := range answers {
		if a.Err == nil {
			n++
		}
	}
	return n
}

func firstError[T any](answers []Answer[T]) error {
	for _, a := range answers {
		if a.Err != nil {
			return a.Err
		}
	}
	return nil
}
