package member_test

import (
	"testing"

	"holdfast/ledger"
)

// Four members bar one driver, so three can always drive. Another liar signs the mandates.
func TestLastDriverOfAStaleMandateIsBarred(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	admit := g.admission(g.newcomer("newcomer"))
	checkIn := func(turn, asker int, s ledger.Step) error {
		next, _ := g.vault.Charter.NextTurn(g.operatorOf(turn), g.now())
		return g.stores[0].CheckDriver(g.id(), g.vault.Members[asker].Node.Public(), ledger.Draft{Step: s, Created: ledger.Millis(next.Start)})
	}
	check := func(driver int, s ledger.Step) error { return checkIn(driver, driver, s) }
	renewAfter := func(driver int) {
		accomplice := g.turn(1)
		g.turn(driver)
		stale := g.mandate(accomplice, g.motion(admit))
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
	wantErr(t, checkIn(2, 3, admit), ledger.ErrUnwanted)

	renewAfter(2)
	wantErr(t, check(2, admit), ledger.ErrUnwanted)
	mustNot(t, check(3, admit))
}
