package member_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// The words alone can have new snapshots sealed to a foreign key. Those must not let the last
// readable ones expire.
func TestOtherKeyExpiresNoSnapshot(t *testing.T) {
	c := newCourt(t, atOnce, func(ch *ledger.Charter) { ch.Expiry = ledger.Expiry{After: 24 * 3600, Newer: 1} })
	first := c.add("first", 1)
	c.succeed(c.vault.Next(func(*ledger.Charter) {}), false, 0, 1, 2, 3)
	last := c.add("last", 1)
	c.succeed(c.vault.Next(func(ch *ledger.Charter) { ch.Identity++ }), false, 0, 1, 2, 3)
	foreign := c.add("foreign", 1)
	c.add("more", 1)
	c.wait(day + time.Minute)
	c.wantState(c.ask(ledger.RequestExpiry, last), ledger.StateRetained)
	c.wantState(c.ask(ledger.RequestExpiry, first, last), ledger.StateRetained)
	c.wantState(c.ask(ledger.RequestExpiry, first, foreign), ledger.StatePassed)
}

// The words alone can replace f members. With f liars, those can later void all snapshots made since,
// so these must not let the earlier ones expire.
func TestVoidableSnapshotsExpireNoEarlierOne(t *testing.T) {
	c := newCourt(t, atOnce, func(ch *ledger.Charter) { ch.Expiry = ledger.Expiry{After: 24 * 3600, Newer: 1} })
	first, last := c.add("first", 1), c.add("last", 1)
	c.succeed(c.vault.Next(func(ch *ledger.Charter) {
		ch.Admitted = []ident.PublicKey{ch.Members[3].Operator}
		ch.Members[3] = ledgertest.NewMember("stranger").Listed()
		slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}), false, 0, 1, 2)
	c.stores = c.stores[:3]
	voidable := c.add("voidable", 1)
	c.add("more", 1)
	c.wait(day + time.Minute)
	c.wantState(c.ask(ledger.RequestExpiry, first, last), ledger.StateRetained)
	c.wantState(c.ask(ledger.RequestExpiry, first, voidable), ledger.StatePassed)
}
