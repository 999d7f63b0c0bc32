package ledger_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// reign is a vault whose charter is followed by others.
type reign struct {
	vault *ledgertest.Vault
	owner *ledgertest.Lane
	chain ledger.Chain
}

func newReign(members int, change func(*ledger.Charter)) *reign {
	v := ledgertest.NewVault("waiting", members)
	if change != nil {
		v = v.Change("waiting", change)
	}
	return &reign{v, v.OwnerLane(), must(ledger.NewChain(v.Signed))}
}

// after judges a successor that is not in force.
func (r *reign) after(change func(*ledger.Charter)) ledger.Waiting {
	next := must(ledger.VerifyNextCharter(r.vault.Next(change), r.vault.Charter))
	return r.chain.Waiting(next, ledgertest.Start())
}

// succeed brings a successor into force by what the body says, as readers take it.
func (r *reign) succeed(t *testing.T, waited, passed bool, change func(*ledger.Charter)) {
	t.Helper()
	next := r.vault.Next(change)
	s := r.owner.Succession(ledger.CharterBody{Charter: next, Freezes: r.vault.Freezes(r.owner), Waited: waited, Passed: passed})
	chain, err := r.chain.Append(r.vault.Final(s))
	if err != nil {
		t.Fatal(err)
	}
	r.chain = chain
	r.owner.Advance(s)
	r.vault.GoOver(next)
}

// admit adds operators to those who may hold shards.
func admit(first, count int) func(*ledger.Charter) {
	return func(c *ledger.Charter) {
		c.Admitted = slices.Clone(c.Admitted)
		for i := range count {
			c.Admitted = append(c.Admitted, ledgertest.Key(fmt.Sprint("admitted ", first+i)).Public())
		}
		slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
	}
}

func rulesOf(list []ledger.Reason) []ledger.Rule {
	var out []ledger.Rule
	for _, r := range list {
		out = append(out, r.Rule)
	}
	return out
}

// One row for each rule by which the owner's key alone is not enough.
func TestWaiting(t *testing.T) {
	guardians := ledgertest.Guardians(3, 2)
	for what, row := range map[string]struct {
		members       int
		before, next  func(*ledger.Charter)
		lowers, cools []ledger.Rule
	}{
		"nothing":                        {4, nil, nil, nil, nil},
		"one operator admitted to 4":     {4, nil, admit(0, 1), nil, nil},
		"2 operators admitted to 4":      {4, nil, admit(0, 2), []ledger.Rule{ledger.RuleStrangers}, nil},
		"one operator admitted to 2":     {2, nil, admit(0, 1), nil, nil},
		"2 operators admitted to 8":      {8, nil, admit(0, 2), nil, nil},
		"3 operators admitted to 8":      {8, nil, admit(0, 3), []ledger.Rule{ledger.RuleStrangers}, nil},
		"one admitted goes, enough stay": {4, admit(0, 1), func(c *ledger.Charter) { c.Admitted = nil }, nil, nil},
		"3 admitted ones go":             {4, admit(0, 3), func(c *ledger.Charter) { c.Admitted = nil }, []ledger.Rule{ledger.RuleDropped}, nil},
		"one of 5 goes":                  {5, nil, func(c *ledger.Charter) { remove(c, 1) }, []ledger.Rule{ledger.RuleThin}, nil},
		"one of 4 goes, another comes":   {4, nil, func(c *ledger.Charter) { remove(c, 1); admit(0, 1)(c) }, []ledger.Rule{ledger.RuleFaults}, nil},
		"more shards than operators":     {4, nil, func(c *ledger.Charter) { c.Code = ledger.Code{K: 4, N: 8} }, []ledger.Rule{ledger.RuleThin}, nil},
		"a roster":                       {4, nil, func(c *ledger.Charter) { c.Roster = ident.SumDagCBOR([]byte("roster")) }, []ledger.Rule{ledger.RuleRoster}, nil},
		"more approvals":                 {4, guardians, func(c *ledger.Charter) { c.Threshold = 3 }, []ledger.Rule{ledger.RuleThreshold}, nil},
		"a year of retention":            {4, nil, func(c *ledger.Charter) { c.Retention = 366 * 24 * 3600 }, nil, nil},
		"more than a year":               {4, nil, func(c *ledger.Charter) { c.Retention = 367 * 24 * 3600 }, nil, []ledger.Rule{ledger.RuleRetention}},
		"less retention":                 {4, nil, func(c *ledger.Charter) { c.Retention-- }, []ledger.Rule{ledger.RuleProtection}, nil},
		"first guardians":                {4, nil, guardians, nil, []ledger.Rule{ledger.RuleAppoints}},
	} {
		r := newReign(row.members, row.before)
		w := r.after(row.next)
		if !slices.Equal(rulesOf(w.Lowers), row.lowers) || !slices.Equal(rulesOf(w.Cools), row.cools) {
			t.Errorf("%s: %q", what, w.Why())
		}
		guarded := len(r.vault.Charter.Guardians) > 0
		if err := w.Check(); errors.Is(err, ledger.ErrForbidden) != (len(row.lowers) > 0 && !guarded) {
			t.Errorf("%s: %v", what, err)
		}
		if w.Waits() != (w.Waited || w.Passed) || w.Waited && w.Passed {
			t.Errorf("%s: waited %v, passed %v", what, w.Waited, w.Passed)
		}
	}
}

// One stranger after another adds up, until guardians have agreed.
func TestStrangersByAndBy(t *testing.T) {
	r := newReign(4, ledgertest.Guardians(3, 2))
	r.succeed(t, false, false, admit(0, 1))
	if w := r.after(admit(1, 1)); !w.Passed {
		t.Errorf("the second stranger comes at once: %q", w.Why())
	}
	if w := r.after(nil); w.Waits() {
		t.Errorf("a successor that admits no one waits: %q", w.Why())
	}
	r.succeed(t, false, true, admit(1, 5))
	if w := r.after(admit(6, 1)); w.Waits() {
		t.Errorf("the first after guardians agreed waits: %q", w.Why())
	}
}

// A vault from before these rules: its members let strangers in at once, and let it
// shrink. Its history is read as it is, and goes on from there.
func TestHistoryOfOlderRules(t *testing.T) {
	r := newReign(5, nil)
	r.succeed(t, false, false, admit(0, 12))
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Threshold, c.Retention = 0, 50*366*24*3600 })
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Roster, c.Admitted = ident.SumDagCBOR([]byte("roster")), nil })
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Roster = ident.CID{}; remove(c, 1) })
	if w := r.after(nil); w.Waits() {
		t.Errorf("a renewal waits: %q", w.Why())
	}
	if w := r.after(admit(0, 1)); w.Waits() {
		t.Errorf("one more operator waits: %q", w.Why())
	}
	if w := r.after(admit(20, 3)); w.Check() == nil {
		t.Error("many operators are admitted at once, as by the older rules")
	}
}

// Charters never run out: whatever the owner's key makes without waiting, a century of it
// leaves room, and what waits is always possible.
func TestCharterPace(t *testing.T) {
	r := newReign(4, nil)
	for range ledger.MostHurried {
		if w := r.after(nil); w.Waits() {
			t.Fatalf("charter %d waits: %q", r.chain.Len()+1, w.Why())
		}
		r.succeed(t, false, false, nil)
	}
	w := r.after(nil)
	if !slices.Equal(rulesOf(w.Cools), []ledger.Rule{ledger.RulePace}) || w.Check() != nil || !w.Passed {
		t.Errorf("one more: %q, %v", w.Why(), w.Check())
	}
	r.succeed(t, false, true, nil)
	next := must(ledger.VerifyNextCharter(r.vault.Next(nil), r.vault.Charter))
	if w := r.chain.Waiting(next, ledgertest.Start().Add(ledger.HurriedSpan+time.Minute)); w.Waits() {
		t.Errorf("two years later: %q", w.Why())
	}
	if century := int(100*366*24*time.Hour/ledger.HurriedSpan+1) * ledger.MostHurried; century > ledger.MaxCharters-ledger.ReservedCharters {
		t.Errorf("%d charters in a century", century)
	}
}

// Shards leave an operator that is no longer admitted. Whoever could remove most of them at once
// would choose where all data goes: to a few that are dishonest, out of forty.
func TestWordsChooseNoHolders(t *testing.T) {
	r := newReign(8, func(c *ledger.Charter) {
		ledgertest.Guardians(3, 2)(c)
		admit(0, 32)(c)
	})
	drop := func(n int) func(*ledger.Charter) {
		return func(c *ledger.Charter) { c.Admitted = c.Admitted[n:] }
	}
	if w := r.after(drop(27)); len(w.Lowers) == 0 {
		t.Error("27 of 40 operators are removed at once")
	}
	if w := r.after(drop(2)); w.Waits() {
		t.Errorf("removing f operators waits: %q", w.Why())
	}
	r.succeed(t, false, false, drop(2))
	if w := r.after(drop(1)); len(w.Lowers) == 0 {
		t.Error("operators are removed a few at a time")
	}
	r.succeed(t, false, true, drop(10))
	if w := r.after(drop(2)); w.Waits() {
		t.Errorf("the first after guardians agreed wait: %q", w.Why())
	}
}

// Data stays under its code, which may have no room for f strangers beside f liars.
func TestStrangersAndNarrowCodes(t *testing.T) {
	for _, row := range []struct {
		old     ledger.Code
		members int
		most    int
	}{
		{ledger.Code{K: 1, N: 2}, 7, 1},
		{ledger.Code{K: 2, N: 4}, 10, 1},
		{ledger.Code{K: 5, N: 10}, 10, 2},
		{ledger.Code{K: 4, N: 10}, 10, 3},
		{ledger.Code{K: 6, N: 12}, 13, 2},
	} {
		r := newReign(row.members, func(c *ledger.Charter) { c.Code = row.old })
		r.succeed(t, false, false, func(c *ledger.Charter) { c.Code = ledger.Code{K: 1, N: row.members} })
		if w := r.after(admit(0, row.most)); w.Waits() {
			t.Errorf("%v: %d strangers wait: %q", row.old, row.most, w.Why())
		}
		if w := r.after(admit(0, row.most+1)); len(w.Lowers) == 0 {
			t.Errorf("%v: %d strangers are admitted at once", row.old, row.most+1)
		}
	}
}

// Shards do not return to an operator that is admitted again. Removing the honest ones in turn
// would therefore gather the shards at those who stay.
func TestWordsRemoveNoHoldersInTurn(t *testing.T) {
	r := newReign(8, func(c *ledger.Charter) {
		ledgertest.Guardians(3, 2)(c)
		admit(0, 32)(c)
	})
	without := func(from int) func(*ledger.Charter) {
		return func(c *ledger.Charter) {
			c.Admitted = nil
			admit(0, 32)(c)
			c.Admitted = slices.Delete(c.Admitted, from, from+2)
		}
	}
	r.succeed(t, false, false, without(0))
	if w := r.after(without(2)); len(w.Lowers) == 0 {
		t.Error("two return and two others are removed at once")
	}
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Admitted = nil; admit(0, 32)(c) })
	if w := r.after(without(2)); len(w.Lowers) == 0 {
		t.Error("two have returned, and two others are removed at once")
	}
	if w := r.after(without(0)); w.Waits() {
		t.Errorf("removing the same two again waits: %q", w.Why())
	}
	r.succeed(t, false, true, func(*ledger.Charter) {})
	if w := r.after(without(2)); w.Waits() {
		t.Errorf("the first after guardians agreed wait: %q", w.Why())
	}
}

// Whatever the words alone do to the members, those that have never left stay a quorum.
func TestWordsReplaceNoMembersInTurn(t *testing.T) {
	r := newReign(4, ledgertest.Guardians(3, 2))
	first := r.vault.Members
	r.vault.Others = append(slices.Clone(first), ledgertest.NewMember("newcomer"))
	seat := func(members ...int) func(*ledger.Charter) {
		return func(c *ledger.Charter) {
			c.Members, c.Admitted = nil, nil
			for i, m := range r.vault.Others {
				if slices.Contains(members, i) {
					c.Members = append(c.Members, m.Listed())
				} else if i < len(first) {
					c.Admitted = append(c.Admitted, m.Operator.Public())
				}
			}
			slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}
	}
	expect := func(waits bool, members ...int) {
		t.Helper()
		if w := r.after(seat(members...)); len(w.Lowers) > 0 != waits {
			t.Errorf("members %v after charter %d wait for %q", members, r.chain.Len(), w.Why())
		}
	}
	r.succeed(t, false, false, seat(1, 2, 3, 4))
	expect(true, 0, 2, 3, 4)
	expect(true, 0, 1, 2, 3, 4)
	expect(false, 0, 1, 2, 3)
	r.succeed(t, false, false, seat(0, 1, 2, 3))
	expect(true, 0, 2, 3, 4)
	expect(true, 0, 1, 2, 3, 4)
	expect(false, 1, 2, 3, 4)
	r.succeed(t, false, true, seat(0, 1, 2, 3))
	expect(false, 0, 2, 3, 4)
}

// With more shards than operators, the even share decides how many operators can destroy a segment.
func TestWordsRaiseNoShare(t *testing.T) {
	code := func(k, n int) func(*ledger.Charter) {
		return func(c *ledger.Charter) { c.Code = ledger.Code{K: k, N: n} }
	}
	drop := func(c *ledger.Charter) { remove(c, 1) }
	for name, row := range map[string]struct {
		members      int
		before, next func(*ledger.Charter)
		waits        bool
	}{
		"3 of 10 shards instead of 2": {5, code(5, 10), drop, true},
		"2 of 8 shards as before":     {5, code(4, 8), drop, false},
		"a code with a larger share":  {4, code(1, 6), code(5, 10), true},
		"a code with the same share":  {4, code(1, 5), code(4, 8), false},
	} {
		if w := newReign(row.members, row.before).after(row.next); len(w.Lowers) > 0 != row.waits {
			t.Errorf("%s: waits for %q", name, w.Why())
		}
	}
}
