package member

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

var _ ledger.NeedsView = (*view)(nil)

// Chain implements ledger.SuccessionView.
func (v *view) Chain() ledger.Chain { return v.vault.chain() }

// Frozen implements ledger.SuccessionView.
func (v *view) Frozen() bool { return v.frozen(v.charter.CID()) }

// Succeeds implements ledger.SuccessionView.
func (v *view) Succeeds(entry ident.CID) bool {
	if entry.IsZero() {
		return false
	}
	ok, err := v.succeeds(entry, v.charter.CID())
	return v.failed(err) || ok
}

// Holds implements ledger.SuccessionView.
func (v *view) Holds(start ledger.LaneStart) bool {
	ok, err := v.holds(start)
	return !v.failed(err) && ok
}

// Passed implements ledger.SuccessionView: a request for exactly this charter has passed
// here, by this member's own clock. Of several the best counts.
func (v *view) Passed(successor ledger.Charter, orRescue bool) error {
	return v.passedAs(successor, func(c ledger.Case) bool { return orRescue || !c.Asked().Rescues() })
}

// Met implements ledger.NeedsView.
func (v *view) Met(successor ledger.Charter) error {
	return v.passedAs(successor, func(c ledger.Case) bool { return !c.Asked().Rescues() })
}

// coolingSince returns what readers are told as the time of a request's last approval. They count
// the cooling-off from it, so it is the first sight of a request that needs no approvals.
func (v *vault) coolingSince(c ledger.Case, now time.Time) int64 {
	if r := c.Asked(); r.Kind == ledger.RequestCharter && r.Charter == v.inForce().CID() && !v.inForce().Upgraded() {
		next, err := ledger.VerifyNextCharter(c.Successor, v.inForce())
		if err == nil && v.chain().Needs(next, now) == ledger.NeedsCooling {
			return c.First
		}
	}
	return orNow(c.Approved, now)
}

// passedAs is Passed among the requests that count.
func (v *view) passedAs(successor ledger.Charter, counts func(ledger.Case) bool) error {
	// A clock in doubt treats everything as locked.
	if err := v.vault.store.cfg.Doubt(); err != nil {
		return fmt.Errorf("%w: %w", ledger.ErrClockDoubt, err)
	}
	requests, err := v.requests()
	if v.failed(err) {
		return err
	}
	refusal := fmt.Errorf("%w: no request for rule set %s is here", ledger.ErrLowers, successor.CID())
	for _, id := range requests {
		c, err := v.gather(id)
		if v.failed(err) {
			return err
		}
		if c.Asked().Successor != successor.CID() || !counts(c) {
			continue
		}
		if err = v.vault.passed(v.index, c, v.vault.store.cfg.Now()); err == nil {
			return nil
		}
		refusal = fmt.Errorf("%w: %w", ledger.ErrLowers, err)
	}
	return refusal
}
