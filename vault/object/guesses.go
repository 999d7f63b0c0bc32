package object

import (
	"context"
	"sync"
)

// This file lets decryption choose among readings of damaged shards that no hash decides.

// maxGuessedReads is how often one read is made, each time with another combination of readings.
const maxGuessedReads = 128

// combination is the reading that is tried at each place that has several.
type combination struct {
	mu     sync.Mutex
	places []guessedPlace
}

type guessedPlace struct {
	row          int
	group        int64
	tried, count int
}

type combinationKey struct{}

// Guess tells a holder which of its count readings of a group to give, 0 being the likeliest. If the result
// does not decrypt, the reader asks again for the others.
func Guess(ctx context.Context, row int, group int64, count int) int {
	c, _ := ctx.Value(combinationKey{}).(*combination)
	if c == nil || count == 1 {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.places {
		if p.row == row && p.group == group {
			return p.tried % count
		}
	}
	c.places = append(c.places, guessedPlace{row: row, group: group, count: count})
	return 0
}

// next goes on to another combination; false after the last.
func (c *combination) next() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.places {
		p := &c.places[i]
		if p.tried = (p.tried + 1) % p.count; p.tried > 0 {
			return true
		}
	}
	return false
}

// guessing repeats a read of one segment while it gets false bytes and holders have other readings.
func (r *Reader) guessing(ctx context.Context, read func(context.Context) error) error {
	if !r.cfg.Guesses {
		return read(ctx)
	}
	c := &combination{}
	ctx = context.WithValue(ctx, combinationKey{}, c)
	err := read(ctx)
	for reads := 1; reads < maxGuessedReads && isFalse(err) && ctx.Err() == nil && c.next(); reads++ {
		err = read(ctx)
	}
	return err
}
