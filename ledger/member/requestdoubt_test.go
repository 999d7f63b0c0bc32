package member_test

import (
	"testing"

	"holdfast/ledger"
)

// Clocks that are far ahead during the cooling-off do not hide a request that passes once they are corrected.
func TestDoubtEndsNoRequest(t *testing.T) {
	c := newCourt(t)
	one := c.add("one", 1)
	c.wait(40 * day)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	c.offBy(200*day, func() { c.wantState(request, ledger.StateCooling) })
	c.wait(14 * day)
	c.wantState(request, ledger.StatePassed)
	c.offBy(day, func() { c.wantState(request, ledger.StatePassed) })
	c.wait(200 * day)
	c.wantState(request, ledger.StateExpired)
}
