package ledger_test

import (
	"errors"
	"math"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

const aDay = 24 * 3600

// No charter brings in a time with which no request could pass; one that is there stays.
func TestSettings(t *testing.T) {
	for what, c := range map[string]struct {
		prev, next ledger.Charter
		fits       bool
	}{
		"the longest":           {ledger.Charter{}, ledger.Charter{Cooling: 60 * aDay, Trash: 90 * aDay, Retention: 30 * 366 * aDay}, true},
		"a longer cooling-off":  {ledger.Charter{}, ledger.Charter{Cooling: 60*aDay + 1}, false},
		"a longer trash":        {ledger.Charter{}, ledger.Charter{Trash: 90*aDay + 1}, false},
		"a longer retention":    {ledger.Charter{}, ledger.Charter{Retention: 30*366*aDay + 1}, false},
		"what was there before": {ledger.Charter{Cooling: 36500 * aDay}, ledger.Charter{Cooling: 36500 * aDay}, true},
		"less than before":      {ledger.Charter{Cooling: 36500 * aDay}, ledger.Charter{Cooling: 100 * aDay}, true},
		"more than before":      {ledger.Charter{Cooling: 100 * aDay}, ledger.Charter{Cooling: 101 * aDay}, false},
	} {
		if err := ledger.CheckSettings(c.prev, c.next); (err == nil) != c.fits || err != nil && !errors.Is(err, ledger.ErrSetting) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// A successor skips at most one identity number, so the numbers outlast the charters.
func TestIdentityStep(t *testing.T) {
	r := newReign(4, ledgertest.Guardians(3, 2))
	prev := r.chain.Current()
	for step, fits := range map[int64]bool{0: true, 1: true, 2: true, 3: false, math.MaxInt64 - prev.Identity: false} {
		next := prev
		next.Identity += step
		if err := ledger.CheckSettings(prev, next); (err == nil) != fits {
			t.Errorf("a step of %d: %v", step, err)
		}
	}
}

// An older vault with a cooling-off of a hundred years is read, and a request passes in it
// before it expires.
func TestEndlessSettingsPass(t *testing.T) {
	r := newReign(4, ledgertest.Guardians(3, 2))
	r.succeed(t, false, false, func(c *ledger.Charter) { c.Cooling, c.Trash = 36500*aDay, 36500*aDay })
	terms := ledger.Strictest(r.chain.Since(r.chain.ID())...)
	if approved := 20 * 24 * time.Hour; approved+terms.Cooling >= ledger.RequestLife || terms.Trash > ledger.RequestLife {
		t.Errorf("a request waits for %v, its release for %v", terms.Cooling, terms.Trash)
	}
	if w := r.after(func(c *ledger.Charter) { c.Cooling = 14 * aDay }); !w.Waited || w.Check() != nil {
		t.Errorf("the way back: %q, %v", w.Why(), w.Check())
	}
}
