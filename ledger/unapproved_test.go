package ledger_test

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// Whatever an approval would let the words do again is listed, and nothing once it is approved.
func TestUnapproved(t *testing.T) {
	r := newReign(8, func(c *ledger.Charter) {
		ledgertest.Guardians(3, 2)(c)
		admit(0, 1)(c)
	})
	r.vault.Others = append(r.vault.Others, ledgertest.NewMember("stranger 0"))
	want := func(list ...string) {
		t.Helper()
		if got := r.chain.Unapproved(); !slices.Equal(got, list) {
			t.Errorf("%q, want %q", got, list)
		}
	}
	r.succeed(t, false, false, nil)
	want()
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Admitted = nil })
	r.succeed(t, false, false, admit(0, 2))
	want("1 added to the operators that store data", "1 removed from the operators that store data")
	r.succeed(t, true, false, func(c *ledger.Charter) { c.Retention-- })
	want()
	before := r.chain.Current()
	r.succeed(t, false, false, func(c *ledger.Charter) { replace(c, 1) })
	gone := slices.IndexFunc(before.Members, func(m ledger.Member) bool { return !r.chain.Current().Admits(m.Operator) })
	want("a vote for stranger 0", "no vote for "+before.Members[gone].Name,
		"1 added to the operators that store data", "1 removed from the operators that store data")
}
