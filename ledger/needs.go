package ledger

import "time"

// Needs says what a request for a successor must have before it passes.
type Needs int

// What a request can need. Only a successor that had both may say that it waited, and so move the base.
const (
	NeedsBoth      Needs = iota // the approvals of guardians, if there are any, then the cooling-off
	NeedsApprovals              // the approvals alone: guarded membership
	NeedsCooling                // the cooling-off alone, from first sight: an upgrade
)

// Needs returns what a request for the successor needs.
func (w Waiting) Needs() Needs {
	switch {
	case w.waitsForBoth() || w.hides:
		return NeedsBoth
	case len(w.Approves) > 0:
		return NeedsApprovals
	case len(w.Announces) > 0:
		return NeedsCooling
	}
	return NeedsBoth
}

// Needs returns what a request for a verified successor of the charter in force needs, at a time
// of the reader's clock. A zero successor stands for a request of another kind.
func (c Chain) Needs(next Charter, now time.Time) Needs {
	if c.IsZero() {
		return NeedsBoth
	}
	if prev := c.Current(); next.Prev != prev.CID() || !prev.GuardedMembers && !Upgrades(prev, next) {
		return NeedsBoth
	}
	return c.Waiting(next, now).Needs()
}

// Judge is Case.Judge for a request with these needs.
func (n Needs) Judge(c Case, f Facts, now time.Time) (CaseState, string) {
	switch n {
	case NeedsApprovals:
		f.Terms.Cooling = 0
	case NeedsCooling:
		f.Charter.Threshold, c.Approved = 0, c.First
	}
	state, why := c.Judge(f, now)
	if !state.Open() || blindsGuardians(f.Charter, f.Next) == nil {
		return state, why
	}
	if why == "" {
		return state, UpgradeNotice
	}
	return state, why + "; " + UpgradeNotice
}

// NeedsView is a SuccessionView that can judge requests which need less than both approvals and
// cooling-off. Any other view waits for both.
type NeedsView interface {
	SuccessionView
	// Met is Passed for a request that has what Chain.Needs asks of it. No rescue counts.
	Met(successor Charter) error
	// Confirmed returns the verified confirmations of the guardians in force.
	Confirmed() []Confirmation
}

// confirmedIn returns the confirmations that a view knows.
func confirmedIn(s SuccessionView) func() []Confirmation {
	if v, ok := s.(NeedsView); ok {
		return v.Confirmed
	}
	return func() []Confirmation { return nil }
}

// checkMet returns nil if a successor that waits has waited enough in a view.
func (w Waiting) checkMet(s SuccessionView, next Charter, orRescue bool) error {
	v, ok := s.(NeedsView)
	switch needs := w.Needs(); {
	case !ok || needs == NeedsBoth:
		return s.Passed(next, orRescue)
	case needs == NeedsCooling && len(v.Chain().Current().Unready(next.V, v.Confirmed())) == 0:
		return nil
	}
	return v.Met(next)
}
