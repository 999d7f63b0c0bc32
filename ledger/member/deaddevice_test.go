package member_test

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// A device that died between votes and certificate holds back what its entry refers to: the
// certificate may still come, also after a revocation. The next charter ends that, and the
// certificate counts for nothing then.
func TestDeadDeviceHoldsBackUntilTheNextCharter(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	c.add("kept", 1)
	last := c.snapshot(c.lane, "last", 1, 0)
	cert := c.votes(last, 0, 1, 2)
	c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()))
	c.wait(day)
	before := c.ask(ledger.RequestRelease, one)
	for i := range 3 {
		if slices.Contains(c.free(i, before), one.Segments()[0]) {
			t.Fatalf("member %d finds free what an entry with its vote refers to", i)
		}
	}
	link := c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)
	for _, s := range c.stores {
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, link))
	}
	after := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, after, 0, 1)
	c.release(after, one.Segments()...)
	for i, s := range c.stores {
		err := s.Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: last.Signed, Cert: cert, Body: last.Body})
		if err == nil {
			t.Errorf("member %d takes the entry after all", i)
		}
	}
}
