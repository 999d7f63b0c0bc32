package member_test

import (
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/member"
)

// A rebuild with the clock set back keeps the releases of earlier charters.
func TestRebuildInDoubtKeepsOldReleases(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	c.release(request, one.Segments()...)
	c.succeed(c.vault.Next(nil), false, 0, 1, 2, 3)
	mustNot(t, c.stores[3].Close())
	c.offBy(-365*day, func() {
		if found := must(member.Rebuild(c.config(3))); found.Releases != 1 {
			t.Errorf("%d releases are kept; skipped: %v", found.Releases, found.Skipped)
		}
	})
	c.stores[3] = open(t, c.config(3))
}
