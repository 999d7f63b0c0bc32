package newstext

import (
	"fmt"
	"strings"

	"holdfast/internal/format/prose"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/requests"
)

// WaitsFor says who must do what before an open request passes, and when.
func WaitsFor(k requests.Case, ch ledger.Charter) string {
	switch n := k.Next(ch); n.Step {
	case requests.StepApprovals:
		text := whoMustApprove(n.Missing, n.Undecided)
		if n.Cooling > 0 {
			text += ", and then a cooling-off of " + prose.FormatSpan(n.Cooling) + " begins"
		}
		return text
	case requests.StepCooling:
		if !n.Soonest.IsZero() {
			return "it is cooling off, and can be carried out from " + typed.FormatTime(n.Soonest) + " at the earliest"
		}
	case requests.StepRun:
		return "it has passed, and can be carried out at any moment"
	}
	return fmt.Sprintf("it is %s: %s", k.State, k.Why)
}

// whoMustApprove names the guardians of whom so many must still approve.
func whoMustApprove(missing int, names []string) string {
	if missing >= len(names) {
		return strings.Join(names, " and ") + " must approve it"
	}
	return fmt.Sprintf("%d of the guardians %s must approve it", missing, strings.Join(names, ", "))
}

// howToApprove follows the command for a veto while approvals are missing.
func howToApprove(k requests.Case, ch ledger.Charter) string {
	if k.Next(ch).Step != requests.StepApprovals {
		return ""
	}
	return "; to approve it: holdfast guardian approve " + k.ID()[:8]
}
