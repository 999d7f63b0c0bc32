package member_test

import (
	"testing"

	"holdfast/ledger"
)

// A writer sleeps between its receipts and its proposal. Holders drop its shards on the members' word,
// and then the members' clocks are set back.
func TestDoubtRevivesNoReceipt(t *testing.T) {
	c := newCourt(t)
	draft := c.snapshot(c.lane, "draft", 1)
	c.wait(9 * day)
	for _, s := range c.stores {
		must(s.Segments(c.id(), [16]byte{1}, draft.Segments()))
	}
	mustNot(t, c.stores[0].Close())
	c.stores[0] = open(t, c.config(0))
	c.offBy(-9*day, func() {
		for i := range c.stores {
			_, err := c.propose(i, draft)
			wantErr(t, err, ledger.ErrReceipt)
		}
	})
	c.offBy(-7*day, func() { c.add("new", 1) })
}

// An answer by a clock that was ahead unnoticed blocks no backup once the clock is trusted, nor later.
func TestAnswerFromTheFutureBlocksNoBackup(t *testing.T) {
	c := newCourt(t)
	ask := func() {
		for _, s := range c.stores {
			must(s.Segments(c.id(), [16]byte{1}, c.snapshot(c.lane, "draft", 1).Segments()))
		}
	}
	c.wait(300 * day)
	ask()
	c.wait(-299 * day)
	c.add("one", 1)
	ask()
	c.offBy(-day, func() { c.add("two", 1) })
}
