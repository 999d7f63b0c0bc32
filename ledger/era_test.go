package ledger_test

import (
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// Only members that guardians did not approve, and only enough to outvote the honest ones, begin an era.
func TestEras(t *testing.T) {
	type change = func(*ledger.Charter)
	replaceOne := func(c *ledger.Charter) { replace(c, 1) }
	addOne := func(c *ledger.Charter) { add(c, 1) }
	removeOld := func(c *ledger.Charter) {
		if c.Members[0].Name == "stranger 0" {
			c.Members = c.Members[:len(c.Members)-1]
		} else {
			remove(c, 1)
		}
	}
	for _, row := range []struct {
		what    string
		members int
		passed  bool
		changes []change
		want    ledger.Era
	}{
		{"one of four", 4, false, []change{replaceOne}, 1},
		{"one of four, then none", 4, false, []change{replaceOne, nil}, 1},
		{"one of four, approved", 4, true, []change{replaceOne}, 0},
		{"a fifth", 4, false, []change{addOne}, 0},
		{"a fifth, then one less", 4, false, []change{addOne, removeOld}, 1},
		{"one of eight", 8, false, []change{replaceOne}, 0},
	} {
		r := newReign(row.members, ledgertest.Guardians(3, 2))
		r.vault.Others = append(r.vault.Others, ledgertest.NewMember("stranger 0"))
		for _, c := range row.changes {
			r.succeed(t, false, row.passed, c)
		}
		if got := r.chain.Era(); got != row.want {
			t.Errorf("%s: era %d, want %d", row.what, got, row.want)
		}
	}
}
