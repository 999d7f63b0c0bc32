package requests

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Step is what a request waits for.
type Step string

// The steps of a request, in their order.
const (
	StepApprovals Step = "approvals" // guardians must approve
	StepMembers   Step = "members"   // too few members have the request, or all its approvals
	StepCooling   Step = "cooling"
	StepRetention Step = "retention" // a snapshot is too young, or held
	StepRun       Step = "run"       // it has passed, and can be carried out at any moment
	StepTrash     Step = "trash"     // it was carried out
	StepEnded     Step = "ended"     // vetoed, undone, void or expired
)

// Next is what happens next to a request, and when.
type Next struct {
	Step      Step
	Missing   int      // approvals
	Undecided []string // guardians who have not approved, in the charter's order
	// Cooling is the wait that follows the last approval.
	Cooling time.Duration
	// Soonest is when the cooling-off can end, if the members that may lie do not wait. Zero before it has begun.
	Soonest time.Time
	// Earliest is Soonest, or the end of the retention and the holds if that is known and later.
	Earliest time.Time
	Trash    time.Duration // how long a deletion can be undone at least; 0 for a charter
}

// Next says what the request waits for under the charter in force.
func (k Case) Next(ch ledger.Charter) Next {
	n := Next{Step: StepEnded}
	if k.Request.Kind != ledger.RequestCharter {
		n.Trash = ch.Terms().Trash
	}
	if k.Request.Kind != ledger.RequestExpiry {
		_, n.Cooling = k.wait(ch)
		n.Soonest, _ = k.Soonest(ch)
	}
	if !n.Soonest.IsZero() {
		n.Earliest = later(n.Soonest, k.RetainedUntil)
	}
	switch k.State {
	case ledger.StateRequested:
		n.Step = StepMembers
		if k.Request.Kind == ledger.RequestExpiry || k.Needs == ledger.NeedsCooling {
			break
		}
		for _, g := range ch.Guardians {
			if !k.ApprovedBy(g.Key) {
				n.Undecided = append(n.Undecided, g.Name)
			}
		}
		if n.Missing = max(0, int(ch.Threshold)-len(ch.Guardians)+len(n.Undecided)); n.Missing > 0 {
			n.Step = StepApprovals
		}
	case ledger.StateCooling:
		n.Step = StepCooling
	case ledger.StateRetained:
		n.Step = StepRetention
	case ledger.StatePassed:
		n.Step = StepRun
	case ledger.StateCertified:
		n.Step = StepTrash
	}
	return n
}

// ApprovedBy reports whether a member has shown a key's approval.
func (k Case) ApprovedBy(key ident.PublicKey) bool {
	return slices.ContainsFunc(k.Approvals, func(v Voice) bool { return v.Key == key })
}
