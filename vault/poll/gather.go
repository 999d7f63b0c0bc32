package poll

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/ledger"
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
	// have BesideOthers more, or three times what the others took. 0 is no bound.
	Beside int

	// Absent reports a member that is known to be down. When enough have answered and only such
	// members are left, they have AskGrace instead of Grace. It may be nil.
	Absent func(ledger.Member) bool
}

// BesideOthers is the least that late members are waited for after Wait.Beside others have answered.
const BesideOthers = 3 * time.Second

// Gather asks all members at once and returns their answers in the members' order.
// It comes back when all have answered, when enough have and the grace is over, when the rest is
// late beside the others, or at the limit; whoever has not answered by then has the context's
// error. It waits for everything that it started.
func Gather[T any](ctx context.Context, members []ledger.Member, w Wait, ask func(context.Context, ledger.Member) (T, error)) []Answer[T] {
	ctx, cancel := context.WithTimeout(ctx, w.Limit)
	defer cancel()
	type indexed struct {
		i int
		a Answer[T]
	}
	answers := make(chan indexed)
	var left []int // members that have not answered
	for i, m := range members {
		left = append(left, i)
		go func() {
			v, err := ask(ctx, m)
			answers <- indexed{i, Answer[T]{m, v, err}}
		}()
	}
	out := make([]Answer[T], len(members))
	good, begun := 0, time.Now()
	for range members {
		got := <-answers
		out[got.i] = got.a
		if got.a.Err == nil {
			good++
		}
		if good == w.Enough && got.a.Err == nil {
			grace := time.AfterFunc(w.Grace, cancel)
			defer grace.Stop()
		}
		if good == w.Beside && got.a.Err == nil {
			late := time.AfterFunc(max(BesideOthers, 3*time.Since(begun)), cancel)
			defer late.Stop()
		}
		left = slices.DeleteFunc(left, func(i int) bool { return i == got.i })
		if good >= w.Enough && w.Absent != nil && !slices.ContainsFunc(left, func(i int) bool { return !w.Absent(members[i]) }) {
			short := time.AfterFunc(AskGrace, cancel)
			defer short.Stop()
		}
	}
	return out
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

// NoneAnswers says so, and the first member's error.
func NoneAnswers[T any](answers []Answer[T]) error {
	return fmt.Errorf("none of %d members answers; the first: %w", len(answers), firstError(answers))
}

func firstError[T any](answers []Answer[T]) error {
	for _, a := range answers {
		if a.Err != nil {
			return a.Err
		}
	}
	return nil
}
