package fan

import (
	"context"
	"time"
)

// Gathering asks some sources for an answer each, and asks further ones in the place of those that fail or are late.
// What counts as late, and which answers suffice, is the caller's to say.
type Gathering[S, R any] struct {
	Sources []S // the best first
	First   int // how many are asked at the start
	Needed  int // how many must be in play once one has failed or is late

	// Fetch is called by several goroutines at once.
	Fetch func(context.Context, S) (R, error)
	// Take gets each good answer, one at a time, and reports whether the answers suffice. It also gets those that come afterwards.
	Take func(S, R) (enough bool)

	// Late delivers a value each time that a request is late. That request goes on, and its answer still counts.
	Late <-chan time.Time
}

// Run reports whether the answers suffice, and returns the failures before that. Every Fetch has ended when it returns.
func (g Gathering[S, R]) Run(ctx context.Context) (enough bool, failures []error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		from  S
		value R
		err   error
	}
	answers := make(chan answer)
	asked, running, late := 0, 0, 0
	askUpTo := func(n int) {
		for ; !enough && asked < min(n, len(g.Sources)); asked, running = asked+1, running+1 {
			go func(from S) {
				value, err := g.Fetch(ctx, from)
				answers <- answer{from, value, err}
			}(g.Sources[asked])
		}
	}
	for askUpTo(g.First); running > 0; {
		select {
		case <-g.Late:
			late++
			askUpTo(g.Needed + len(failures) + late)
		case a := <-answers:
			running--
			if a.err == nil && g.Take(a.from, a.value) {
				enough = true
				cancel()
			} else if a.err != nil && !enough {
				failures = append(failures, a.err)
				askUpTo(g.Needed + len(failures) + late)
			}
			if running == 0 { // some answers were of no use
				askUpTo(asked + 1)
			}
		}
	}
	return enough, failures
}
