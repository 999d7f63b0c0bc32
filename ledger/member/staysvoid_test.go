package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// The owner's key takes a device's right by an entry that never becomes final, and replaces that
// entry after the cooling-off. The device's request was void meanwhile, and must not pass at once.
func TestRollbackRevivesNoRequest(t *testing.T) {
	full := ledgertest.Key("full device")
	for name, takeRight := range map[string]func(*court) ledgertest.Step{
		"revocation":  func(c *court) ledgertest.Step { return c.owner.Revoke(full.Public()) },
		"lower grant": func(c *court) ledgertest.Step { return c.owner.Enrol(c.vault.Grant(full, ledger.Append)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCourt(t)
			one := c.add("one", 1)
			c.run(c.owner, c.owner.Enrol(c.vault.Grant(full, ledger.Full)))
			request := c.vault.Request(full, ledger.RequestRelease, one.Entry.CID())
			for _, s := range c.stores {
				mustNot(t, s.Request(c.id(), request, ident.Signed{}))
			}
			c.opine(ledger.Approve, request.CID(), 0, 1)

			taken, other := takeRight(c), c.owner.Revoke(ledgertest.Key("nobody").Public())
			cert := c.voted(taken, 0, 1, 2, 3)
			replacing := c.again(c.owner, other, 1, c.reports(c.owner, other, 1, 0, 1, 2, 3), 0, 1, 2, 3)
			link := c.vault.Link(taken)
			link.Cert = cert
			for i := range c.stores {
				c.adopt(i, link)
			}
			c.wantState(request.CID(), ledger.StateVoid)
			c.wait(31 * day)
			c.world.certify(replacing, 0, 1, 2, 3)
			c.wantState(request.CID(), ledger.StateVoid)
		})
	}
}

// A device asks while its first grant is certified and not final. The owner's key replaces that
// entry, and enrols the device again after the cooling-off.
func TestSecondEnrolmentRevivesNoRequest(t *testing.T) {
	c, full := newCourt(t), ledgertest.Key("full device")
	one := c.add("one", 1)
	grant := c.vault.Grant(full, ledger.Full)
	first, other := c.owner.Enrol(grant), c.owner.Revoke(ledgertest.Key("nobody").Public())
	link := c.vault.Link(first)
	link.Cert = c.voted(first, 0, 1, 2, 3)
	replacing := c.again(c.owner, other, 1, c.reports(c.owner, other, 1, 0, 1, 2, 3), 0, 1, 2, 3)
	request := c.vault.Request(full, ledger.RequestRelease, one.Entry.CID())
	for i, s := range c.stores {
		c.adopt(i, link)
		mustNot(t, s.Request(c.id(), request, ident.Signed{}))
	}
	c.opine(ledger.Approve, request.CID(), 0, 1)

	acks := c.world.certify(replacing, 0, 1, 2, 3)
	c.owner.Advance(other)
	c.wantState(request.CID(), ledger.StateVoid)
	c.wait(31 * day)
	second := c.owner.Enrol(grant)
	second.Proposal = c.owner.Above(second, acks[:3]...)
	c.run(c.owner, second)
	c.wantState(request.CID(), ledger.StateVoid)
}
