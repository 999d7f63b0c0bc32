//go:build slow

package driver

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
)

// bare is a ledger that has only a charter and a clock.
type bare struct {
	Ledger
	charter ledger.Charter
}

func (b bare) Charter() ledger.Charter { return b.charter }
func (bare) Now() time.Time            { return ledgertest.Start() }

// A floor that no clock can have opened does not move the next attempt.
func TestFloorsAreHearsay(t *testing.T) {
	now := ledger.Millis(ledgertest.Start())
	for floor, want := range map[int64]int64{0: 1, 7: 8, now: now + 1, 1 << 60: 1} {
		o := Offering{drv: Driver{Ledger: bare{}}, floor: floor}
		if got := o.later(); got != want {
			t.Errorf("floor %d: attempt %d, want %d", floor, got, want)
		}
	}
}

// A liar can raise an honest member's floor once for each attempt that it has kept. The present time is above them all.
func TestSecondFloorCountsAsThePresent(t *testing.T) {
	o, member := &Offering{drv: Driver{Ledger: bare{}}, attempt: 1}, ledgertest.Key("member").Public()
	for _, step := range []struct{ named, want int64 }{{5, 5}, {9, ledger.Millis(ledgertest.Start())}} {
		passed := o.passClaimed(poll.RefusedError{Floors: map[ident.PublicKey]int64{member: step.named}})
		o.attempt = o.later()
		if !passed || o.attempt != step.want+1 {
			t.Errorf("floor %d: passed %v, next attempt %d, want %d", step.named, passed, o.attempt, step.want+1)
		}
	}
}
