package ledger_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

type edit = func(*ledger.Charter)

func edits(all ...edit) edit {
	return func(c *ledger.Charter) {
		for _, e := range all {
			e(c)
		}
	}
}

func versionTwo(c *ledger.Charter) { c.V = ledger.CharterV2 }

func guardMembers(c *ledger.Charter) {
	ledgertest.Guardians(3, 2)(c)
	c.V, c.GuardedMembers = ledger.CharterV2, true
}

func strictFor(seconds int64) edit {
	return func(c *ledger.Charter) { c.V, c.StrictHolds = ledger.CharterV2, seconds }
}

func replacing(n int) edit { return func(c *ledger.Charter) { replace(c, n) } }

// waitsFor names what a successor needs.
func waitsFor(w ledger.Waiting) string {
	switch {
	case w.Check() != nil:
		return "never"
	case !w.Waits():
		return "nothing"
	}
	return map[ledger.Needs]string{ledger.NeedsBoth: "both", ledger.NeedsApprovals: "approvals", ledger.NeedsCooling: "cooling-off"}[w.Needs()]
}

func TestWaitingInVersionTwo(t *testing.T) {
	guardians := ledgertest.Guardians(3, 2)
	unguard := func(c *ledger.Charter) { c.GuardedMembers = false }
	longer := func(c *ledger.Charter) { c.Retention++ }
	moved := func(c *ledger.Charter) { c.Members[0].Node = ledgertest.Key("another node").Public() }
	promoted := func(c *ledger.Charter) {
		c.Admitted = append(c.Admitted, ledgertest.NewMember("stranger 0").Operator.Public())
	}
	for what, row := range map[string]struct {
		before, next edit
		want         string
	}{
		"upgrade without guardians":           {nil, versionTwo, "nothing"},
		"upgrade with strict holds":           {nil, strictFor(1), "both"},
		"upgrade that lowers":                 {nil, edits(versionTwo, replacing(2)), "never"},
		"upgrade with guardians":              {guardians, versionTwo, "cooling-off"},
		"upgrade that replaces a member":      {guardians, edits(versionTwo, replacing(1)), "never"},
		"upgrade that changes anything":       {guardians, edits(versionTwo, longer), "never"},
		"strict holds are raised":             {strictFor(5), strictFor(6), "both"},
		"strict holds are lowered":            {strictFor(5), strictFor(4), "nothing"},
		"unguarded replacement":               {edits(guardians, versionTwo), replacing(1), "nothing"},
		"guarding is turned on":               {edits(guardians, versionTwo), guardMembers, "nothing"},
		"guarding is turned off":              {guardMembers, unguard, "both"},
		"turned off with a replacement":       {guardMembers, edits(unguard, replacing(1)), "both"},
		"guarded replacement":                 {guardMembers, replacing(1), "approvals"},
		"guarded replacement of two":          {guardMembers, replacing(2), "both"},
		"guarded admission":                   {guardMembers, admit(0, 1), "approvals"},
		"guarded admission of two":            {guardMembers, admit(0, 2), "both"},
		"guarded move to another node":        {guardMembers, moved, "approvals"},
		"guarded holder becomes a member":     {edits(guardMembers, promoted), replacing(1), "approvals"},
		"guarded replacement that lowers too": {guardMembers, edits(replacing(1), func(c *ledger.Charter) { c.Trash-- }), "both"},
		"guarded removal of a holder":         {edits(guardMembers, admit(0, 1)), func(c *ledger.Charter) { c.Admitted = nil }, "nothing"},
		"guarded change of something else":    {guardMembers, longer, "nothing"},
	} {
		w := newReign(4, row.before).after(row.next)
		if got := waitsFor(w); got != row.want {
			t.Errorf("%s: waits for %s, not %s: %q", what, got, row.want, w.Why())
		}
		if row.want != "never" && (w.Waited || w.Passed) != (row.want == "both") {
			t.Errorf("%s: waited %v, passed %v", what, w.Waited, w.Passed)
		}
	}
}

func TestHurriedUpgradeWaitsLikeAnyCharter(t *testing.T) {
	r := newReign(4, ledgertest.Guardians(3, 2))
	for range ledger.MostHurried {
		r.succeed(t, false, false, nil)
	}
	if got := waitsFor(r.after(versionTwo)); got != "both" {
		t.Errorf("it waits for %s", got)
	}
}

func TestStrictHoldsHaveAMaximum(t *testing.T) {
	most := int64(ledger.MostStrictHolds.Seconds())
	for limit, want := range map[int64]error{most: nil, most + 1: ledger.ErrSetting} {
		if err := ledger.CheckSettings(ledger.Charter{}, ledger.Charter{StrictHolds: limit}); !errors.Is(err, want) {
			t.Errorf("%d s: %v", limit, err)
		}
	}
}

// Through the same changes, a guarded vault waits for both wherever an unguarded one does, and else for
// approvals exactly when an operator or node is new. Both count from the same base.
func TestGuardedMembershipOnlyAddsApprovals(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 6 {
		plain, guarded := newReign(7, edits(ledgertest.Guardians(3, 2), versionTwo)), newReign(7, guardMembers)
		for step := range 8 {
			other := ledgertest.NewMember(string(rune('a' + step)))
			plain.vault.Others, guarded.vault.Others = []ledgertest.Member{other}, []ledgertest.Member{other}
			seat, kind := random.IntN(7), random.IntN(4)
			change := []edit{admit(step, 1), func(c *ledger.Charter) {
				c.Members[seat] = other.Listed()
				slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
			}, func(c *ledger.Charter) { c.Admitted = nil }, nil}[kind]
			today, w := plain.after(change), guarded.after(change)
			want := waitsFor(today)
			if want == "nothing" && kind < 2 {
				want = "approvals"
			}
			if got := waitsFor(w); got != want {
				t.Fatalf("step %d waits for %s, not %s: %q", step, got, want, w.Why())
			}
			base := guarded.chain.Base().Number
			plain.succeed(t, today.Waited, today.Passed, change)
			guarded.succeed(t, w.Waited, w.Passed, change)
			if now := guarded.chain.Base().Number; now != plain.chain.Base().Number || (now != base) != (want == "both") {
				t.Fatalf("step %d waited for %s, and the base is charter %d after %d", step, want, now, base)
			}
		}
	}
}

// A member whose program cannot read the successor would never vote again.
func TestMembersMustReadTheirCharter(t *testing.T) {
	for what, row := range map[string]struct{ before, older, next edit }{
		"upgrade":    {nil, func(c *ledger.Charter) { c.Members[0].Vote = ledgertest.Key("renewed").Public() }, versionTwo},
		"new member": {versionTwo, replacing(1), replacing(1)},
	} {
		v := newReign(4, row.before).vault
		next := must(ledger.VerifyNextCharter(v.Next(row.next), v.Charter))
		if err := ledger.CheckVoteKeys(v.Charter, next, ledgertest.Start()); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		// The words for a charter of version 1 are those of an older program.
		old := *v
		old.Charter.V = ledger.CharterV1
		next.Keys[0] = must(ledger.VerifyNextCharter(old.Next(row.older), old.Charter)).Keys[0]
		if err := ledger.CheckVoteKeys(v.Charter, next, ledgertest.Start()); !errors.Is(err, ledger.ErrForbidden) {
			t.Errorf("%s with an older program: %v", what, err)
		}
	}
}
