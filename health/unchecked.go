package health

import (
	"errors"
	"fmt"
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/failure"
	"holdfast/vault/replica"
)

const hintRetry = "try again when more operators answer"

// Text completes "cannot check".
func (p Part) Text() string {
	switch p {
	case PartRequests:
		return "for deletion requests"
	case PartData:
		return "the stored data"
	case PartSources:
		return "when each source was last backed up"
	case PartReports:
		return "for sudden losses and a gateway's faults"
	case PartDrills, PartTrash, PartDatabases:
	}
	return "the " + string(p)
}

// ofUnchecked returns one concern for all that could not be checked, which has one cause as a rule.
func (f Facts) ofUnchecked() []concern.Concern {
	if c := f.Headline(); f.hasData() && c.Kind == Blind {
		return []concern.Concern{c}
	}
	var parts []string
	var cause error
	for _, p := range Parts() {
		if err := f.Unchecked[p]; err != nil {
			if parts = append(parts, p.Text()); cause == nil {
				cause = err
			}
		}
	}
	if cause == nil {
		return nil
	}
	why, next := f.explain(cause)
	c := warning(Blind, "", fmt.Sprintf("cannot check %s in vault %s: %s", strings.Join(parts, ", nor "), f.Name, why), next...)
	if f.Unchecked[PartRequests] != nil {
		c.Severity = concern.Critical
		if !f.hasData() {
			c.Subject = fmt.Sprintf("vault %s cannot be checked: %s; a request to delete would go unnoticed", f.Name, why)
		}
	}
	c.Wait = concern.Patience
	return []concern.Concern{c}
}

// hintNetwork is the step when no operator may have answered.
func hintNetwork(watchFlags []string) remedy.Remedy {
	return remedy.Stepf("check this machine's network, and ask the operators whether their nodes run; then: %v", remedy.Command{"watch", "--once"}.With(watchFlags...))
}

// orCopies returns the remedies for a vault that cannot be read.
func (f Facts) orCopies(plan ...remedy.Remedy) remedy.Plan {
	return situation.WithCopies(plan, f.Store.Leads())
}

// Outage says why a check has failed.
type Outage string

// The outages.
const (
	OutageLockedOut   Outage = "locked_out"
	OutageDisks       Outage = "disks" // situation.Store.Unreachable has the cause and the remedies
	OutageRefused     Outage = "refused"
	OutageUnreachable Outage = "unreachable"
	OutageOther       Outage = "other_fault"
)

// OutageOf judges the error of a check.
func OutageOf(store situation.Store, cause error) Outage {
	isOnDisks, isUnanswered := store.Alone || store.Elsewhere, errors.Is(cause, poll.ErrNetwork)
	switch {
	case errors.Is(cause, replica.ErrNoRight):
		return OutageLockedOut
	case store.Alone && store.HasFault(), isOnDisks && isUnanswered:
		return OutageDisks
	case !isUnanswered:
		return OutageOther
	case denial.In(cause):
		return OutageRefused
	}
	return OutageUnreachable
}

// explain says in the owner's words why a check has failed, and what to do.
func (f Facts) explain(cause error) (why string, next remedy.Plan) {
	switch outage := OutageOf(f.Store, cause); {
	case outage == OutageLockedOut:
		return "this machine was revoked, or its grant has ended",
			remedy.Planf("%v shows how to renew it; to stop watching here: %v", remedy.Command{"doctor"}, remedy.Command{"watch", "remove"})
	case outage == OutageDisks:
		why, plan := f.Store.Unreachable(cause)
		if f.Standing.Answers == 0 {
			return why, f.orCopies(plan...)
		}
		return why, plan
	case outage == OutageOther:
		return failure.Shorten(prose.Gist(cause.Error()), 300), remedy.Planf("fix that cause, then: %v", remedy.Command{"watch", "--once"})
	case outage == OutageRefused:
		return failure.Shorten(prose.Gist(cause.Error()), 300), f.orCopies(denial.Next(cause))
	case f.Standing.Answers == 0:
		return "too few of its operators answer", f.orCopies(hintNetwork(f.WatchFlags))
	case len(f.Standing.Silent) > 0:
		return "too few of its operators answer", f.PlanFor(f.Status.BringBack(f.Standing.Silent))
	}
	return "too few of its operators answer", remedy.Plan{{Text: hintRetry}}
}
