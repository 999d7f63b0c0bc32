package member_test

import (
	"testing"

	"holdfast/ledger"
)

// Four members bar one driver, so three can always drive.
func TestLastDriverOfAStaleMandateIsBarred(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	admit := g.admission(g.newcomer("newcomer"))
	check := func(driver int, s ledger.Step) error {
		return g.stores[0].CheckDriver(g.id(), g.vault.Members[driver].Node.Public(), s)
	}
	renewAfter := func(driver int) {
		stale := g.mandate(g.turn(driver), g.motion(admit))
		g.wait(ledger.MandateLife)
		d := g.turn(0)
		renewal := g.motion(ledger.Step{Kind: ledger.StepRenew})
		renewal.Stale = stale
		g.drive(d, g.mandate(d, renewal))
	}
	renewAfter(3)
	g.restart(0)
	wantErr(t, check(3, admit), ledger.ErrUnwanted)
	mustNot(t, check(3, ledger.Step{Kind: ledger.StepRenew}))
	mustNot(t, check(2, admit))

	renewAfter(2)
	wantErr(t, check(2, admit), ledger.ErrUnwanted)
	mustNot(t, check(3, admit))
}
