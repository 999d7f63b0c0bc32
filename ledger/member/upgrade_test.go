package member_test

import (
	"errors"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func upgraded(c *ledger.Charter) { c.V = ledger.CharterV2 }

func guardedMembers(c *ledger.Charter) { c.V, c.GuardedMembers = ledger.CharterV2, true }

// askCharter makes a request for a successor at every member.
func (c *court) askCharter(next ident.Signed) ident.CID {
	c.t.Helper()
	r := c.vault.DraftRequest(ledger.RequestCharter)
	r.Successor, r.Clock = next.CID(), ledger.Millis(c.now())
	request := must(ledger.SignRequest(c.vault.Owner, r))
	for _, s := range c.stores {
		mustNot(c.t, s.Request(c.id(), request, next))
	}
	return request.CID()
}

func (c *court) wantNoFreeze(next ident.Signed, want error) {
	c.t.Helper()
	if _, err := c.stores[0].Freeze(c.id(), next); !errors.Is(err, want) {
		c.t.Errorf("freeze: %v, want %v", err, want)
	}
}

// wantNoVote wants a member to refuse the entry of a successor, whatever the others have frozen.
func (c *court) wantNoVote(next ident.Signed, passed bool) {
	c.t.Helper()
	s := c.owner.Succession(ledger.CharterBody{Charter: next, Freezes: c.vault.Freezes(c.owner, c.lane), Passed: passed})
	if _, err := c.propose(3, s); !errors.Is(err, ledger.ErrLowers) {
		c.t.Errorf("vote with passed %v: %v", passed, err)
	}
}

// wantBaseStays brings a successor into force at three members, and wants changes to count from the first charter still.
func (c *court) wantBaseStays(next ident.Signed) {
	c.t.Helper()
	c.succeed(next, false, 0, 1, 2)
	if chain := must(c.stores[0].Chain(c.id())); chain.Current().CID() != next.CID() || chain.Base().Number != 1 {
		c.t.Errorf("charter %d is in force, and %d is the base", chain.Current().Number, chain.Base().Number)
	}
}

func TestUpgradeWaitsForTheCoolingOff(t *testing.T) {
	c := newCircle(t)
	next := c.vault.Next(upgraded)
	c.wantNoFreeze(next, ledger.ErrLowers)
	vetoed := c.askCharter(next)
	c.opine(ledger.Veto, vetoed, 2)
	c.wait(15 * day)
	c.wantNoFreeze(next, ledger.ErrVetoed)

	next = c.vault.Next(func(ch *ledger.Charter) { upgraded(ch); ch.Created++ })
	request := c.askCharter(next)
	c.wait(13 * day)
	c.wantNoFreeze(next, ledger.ErrNotPassed)
	c.wantNoVote(next, false)
	// Older programs print the reason, and count the time to their last reminder from the approvals.
	k := must(ledger.ParseCase(must(c.stores[0].Cases(c.id(), ident.CID{}, 0))[0]))
	if k.Asked().CID() != request || k.State != ledger.StateCooling || k.Approved != k.First || !strings.Contains(k.Why, ledger.UpgradeNotice) {
		t.Errorf("%s (%s), approved at %d, first seen at %d", k.State, k.Why, k.Approved, k.First)
	}
	c.wait(day)
	c.wantNoVote(next, true)
	c.wantBaseStays(next)
}

func TestUpgradeNeedsEachGuardiansNewProgram(t *testing.T) {
	c := newCircle(t)
	confirm := func(guardian int, reads int64) {
		c.wait(day)
		word := must(ledger.SignConfirmation(ledgertest.GuardianKey(guardian), c.vault.Charter, c.now(), reads))
		for _, s := range c.stores {
			mustNot(t, s.Confirm(c.id(), word))
		}
	}
	next := c.vault.Next(upgraded)
	confirm(0, ledger.CharterV2)
	confirm(1, ledger.CharterV2)
	c.wantNoFreeze(next, ledger.ErrLowers)
	confirm(2, 0)
	c.wantNoFreeze(next, ledger.ErrLowers)
	confirm(2, ledger.CharterV2)
	c.wantNoFreeze(c.vault.Next(func(ch *ledger.Charter) { upgraded(ch); ch.Retention++ }), ledger.ErrForbidden)
	c.wantNoVote(next, true)
	c.wantBaseStays(next)
}

func TestGuardedAdmissionNeedsApprovals(t *testing.T) {
	c := newCourt(t, guardedMembers)
	admitting := func(name string) ident.Signed {
		return c.vault.Next(func(ch *ledger.Charter) { ch.Admitted = []ident.PublicKey{ledgertest.Key(name).Public()} })
	}
	unwanted, next := admitting("unwanted"), admitting("wanted")
	c.wantNoFreeze(next, ledger.ErrLowers)
	vetoed, request := c.askCharter(unwanted), c.askCharter(next)
	c.opine(ledger.Approve, vetoed, 0, 1)
	c.opine(ledger.Veto, vetoed, 2)
	c.wantNoFreeze(unwanted, ledger.ErrVetoed)

	c.opine(ledger.Approve, request, 0)
	c.wait(15 * day)
	c.wantNoFreeze(next, ledger.ErrNotPassed)
	c.wantNoVote(next, false)
	c.opine(ledger.Approve, request, 1)
	c.wantState(request, ledger.StatePassed)
	c.wantNoVote(next, true)
	c.wait(15 * day)
	c.wantNoVote(next, true)
	c.wantBaseStays(next)
}

func TestOwnerVetoesDeletionsBesideGuardians(t *testing.T) {
	t.Parallel()
	veto := func(c *court, request ident.CID) error {
		return c.stores[0].Opine(c.id(), ledger.Veto, c.vault.Opinion(c.vault.Owner, ledger.Veto, request))
	}
	old := newCourt(t)
	wantErr(t, veto(old, old.ask(ledger.RequestRelease, old.add("one", 1))), ledger.ErrForbidden)

	c := newCourt(t, holding)
	request := c.ask(ledger.RequestRelease, c.add("one", 1))
	c.opine(ledger.Approve, request, 0, 1)
	mustNot(t, veto(c, request))
	if got := c.state(0, request); got != ledger.StateVetoed {
		t.Errorf("the request is %s", got)
	}
	wantErr(t, veto(c, c.askCharter(c.vault.Next(func(ch *ledger.Charter) { ch.Retention-- }))), ledger.ErrForbidden)
}
