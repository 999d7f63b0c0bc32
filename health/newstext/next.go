package newstext

import (
	"fmt"
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// WaitsFor says who must do what before an open request passes, and when.
func WaitsFor(k requests.Case, ch ledger.Charter) string {
	step := k.Next(ch).Step
	waits := step == requests.StepCooling || step == requests.StepRetention
	if skips := situation.SkippedWaits(ch); waits && skips != "" {
		return nextStep(k, ch) + ", but " + skips
	}
	return nextStep(k, ch)
}

func nextStep(k requests.Case, ch ledger.Charter) string {
	switch n := k.Next(ch); n.Step {
	case requests.StepApprovals:
		text := WhoMustApprove(n.Missing, n.Undecided)
		if n.Cooling > 0 {
			text += ", and then a cooling-off of " + prose.FormatSpan(n.Cooling) + " begins"
		}
		return text
	case requests.StepCooling:
		if n.Earliest.After(n.Soonest) {
			return "it is cooling off and under retention, and can be carried out from " + typed.FormatTime(n.Earliest) + " at the earliest"
		}
		if !n.Soonest.IsZero() {
			return "it is cooling off, and can be carried out from " + typed.FormatTime(n.Soonest) + " at the earliest"
		}
	case requests.StepRetention: // a member names only the first snapshot that is kept
		if n.Earliest.After(n.Soonest) {
			return fmt.Sprintf("it is %s: %s; it can be carried out from %s at the earliest", k.State, k.Why, typed.FormatTime(n.Earliest))
		}
	case requests.StepRun:
		return "it has passed, and can be carried out at any moment"
	}
	return fmt.Sprintf("it is %s: %s", k.State, k.Why)
}

// WhoMustApprove names the guardians of whom so many must still approve.
func WhoMustApprove(missing int, names []string) string {
	if missing >= len(names) {
		return strings.Join(names, " and ") + " must approve it"
	}
	return fmt.Sprintf("%d of the guardians %s must approve it", missing, strings.Join(names, ", "))
}

// howToApprove follows the command for a veto while approvals are missing.
func howToApprove(k requests.Case, ch ledger.Charter) remedy.Remedy {
	if k.Next(ch).Step != requests.StepApprovals {
		return remedy.Remedy{}
	}
	return remedy.Stepf("; to approve it: %v", remedy.Command{"guardian", "approve", k.ID()[:8]})
}

// Complete is the command that completes a change of the rules which has passed.
func Complete(request string) remedy.Remedy {
	return remedy.Command{"vault", "change", fmt.Sprintf("%.8s", request), "--phrase-file", "KIT"}.Step()
}

// HowToComplete follows the command for a veto once a change of the rules has passed.
func HowToComplete(k requests.Case) remedy.Remedy {
	if k.Request.Kind != ledger.RequestCharter || k.State != ledger.StatePassed {
		return remedy.Remedy{}
	}
	return remedy.Stepf("; if it is intended, the owner completes it: %v", Complete(k.ID()))
}
