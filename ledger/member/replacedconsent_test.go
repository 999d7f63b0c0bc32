package member_test

import (
	"testing"

	"holdfast/ledger"
)

// Two members consent to release a head that a shorter entry then replaces. The numbers of its
// segments go to the lane's next entry, which must get their votes.
func TestConsentForAReplacedHeadClosesNoLane(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	c.world.certify(c.voted(long, 0, 1, 2), 0)
	c.world.certify(c.again(c.lane, short, 1, c.reports(c.lane, short, 1, 1, 2, 3), 1, 2, 3), 3)
	c.world.certify(c.again(c.lane, long, 2, c.reports(c.lane, long, 2, 0, 1, 2), 0, 1, 2), 1)
	request := c.ask(ledger.RequestRelease, long)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.vault.Release(request, namesOf(long)[1:]...)
	for _, i := range []int{0, 1} {
		must(c.consent(i, release))
	}
	all := []int{0, 1, 2, 3}
	acks := c.world.certify(c.again(c.lane, short, 3, c.reports(c.lane, short, 3, 0, 2, 3), all...), all...)
	c.lane.Advance(short)
	next := c.snapshot(c.lane, "next", 1)
	next.Proposal = c.lane.Above(next, acks...)
	c.run(c.lane, next)
	c.add("reuses it", 1, 1)
}

// A consent holds again when the head comes back that another one had replaced.
func TestConsentOutlastsAReplacement(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	c.world.certify(c.voted(long, 0, 1, 2), 0)
	other := c.again(c.lane, short, 1, c.reports(c.lane, short, 1, 1, 2, 3), 1, 2, 3)
	request := c.ask(ledger.RequestRelease, long)
	c.opine(ledger.Approve, request, 0, 1)
	must(c.consent(0, c.vault.Release(request, namesOf(long)...)))
	if err := c.stores[0].Adopt(c.id(), ledger.Link{V: 1, Entry: short.Signed, Cert: other, Body: short.Body}); err != nil {
		t.Fatal(err)
	}
	acks := c.world.certify(c.again(c.lane, long, 2, c.reports(c.lane, long, 2, 1, 2, 3), 1, 2, 3), 0, 1, 2, 3)
	c.lane.Advance(long)
	next := c.snapshot(c.lane, "next", 1, 2)
	next.Proposal = c.lane.Above(next, acks...)
	_, err := c.propose(0, next)
	wantSegments(t, err, ledger.ErrClosing, namesOf(long)[2])
}
