package member_test

import (
	"errors"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// At the charter pace a stolen device freezes the charter for a request that has passed, and vetoes it.
func TestDeviceKeepsNoCharterFrozen(t *testing.T) {
	c := newCourt(t, atOnce, func(c *ledger.Charter) { c.Guardians, c.Threshold, c.Secret = nil, 0, nil })
	thief, quorum := ledgertest.Key("thief"), []int{0, 1, 2}
	c.run(c.owner, c.owner.Enrol(c.vault.Grant(thief, ledger.Full)))
	for range ledger.MostHurried {
		c.succeed(c.renewal(quorum...), false, quorum...)
	}
	next := c.renewal(quorum...)
	r := c.vault.DraftRequest(ledger.RequestCharter)
	r.Successor = next.CID()
	request := must(ledger.SignRequest(c.vault.Owner, r))
	body := ledger.CharterBody{Charter: next, Passed: true}
	for _, i := range quorum {
		if err := c.stores[i].Request(c.id(), request, next); err != nil {
			t.Fatal(err)
		}
		body.Freezes = append(body.Freezes, c.freeze(i, next))
		if err := c.stores[i].Opine(c.id(), ledger.Veto, c.vault.Opinion(thief, ledger.Veto, request.CID())); !errors.Is(err, ledger.ErrForbidden) {
			t.Errorf("member %d takes the veto: %v", i, err)
		}
	}
	step := c.owner.Succession(body)
	link := c.certified(step, quorum...)
	for _, i := range quorum {
		c.adopt(i, link)
	}
	c.owner.Advance(step)
	c.vault.Charter = must(ledger.VerifyNextCharter(next, c.vault.Charter))
	c.run(c.owner, c.owner.Revoke(thief.Public()), quorum...)
}
