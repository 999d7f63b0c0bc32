package member_test

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// A device has one member vote for an entry on top of one that another replaces. Its reference set
// stands on that of the replaced entry, which is certified no more: that keeps the member from no
// consent. What the entry needs stays as long as it may still be certified, and no longer.
func TestVoteOnAReplacedEntryStopsNoRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	c.add("kept", 1)
	replaced, instead := c.snapshot(c.lane, "replaced", 1, 0), c.snapshot(c.lane, "instead", 1)
	c.world.certify(c.votes(replaced, 1, 2, 3), 3)
	above := *c.lane
	above.Advance(replaced)
	k := above.Commit("above", 1)
	k.Refs = above.Set.With(above.Key.Public(), ident.CID{}, ledger.NewSpans(above.Count)).Since(above.Set)
	must(c.propose(3, above.Finish(k)))

	cert := c.again(c.lane, instead, 1, c.reports(c.lane, instead, 1, 0, 1, 2), 0, 1, 2)
	acks := c.world.certify(cert, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: instead.Signed, Cert: cert, Body: instead.Body}))
	c.lane.Advance(instead)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	if free := c.free(3, request); slices.Contains(free, one.Segments()[0]) || !slices.Contains(free, one.Segments()[1]) {
		t.Errorf("free are %v", free)
	}
	must(c.consent(3, c.vault.Release(request, one.Segments()[1])))

	next := c.snapshot(c.lane, "next", 1)
	next.Proposal = c.lane.Above(next, acks...)
	c.run(c.lane, next, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(next)))
	must(c.consent(3, c.vault.Release(request, one.Segments()[0])))
}
