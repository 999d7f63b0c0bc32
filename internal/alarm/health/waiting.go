package health

import (
	"fmt"

	"holdfast/internal/alarm/newstext"
	"holdfast/internal/format/prose"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// This file holds the steps of a change of operators that has to wait. Each says where the owner is, and when the next is due.

// HintAppoint requests the first guardians, once they are invited and verified.
const HintAppoint = "holdfast vault change --add-guardian NAME --add-guardian NAME --phrase-file KIT"

// NextWhileWaiting is the owner's next step towards a change of operators that needs guardians. Command requests
// that change, and completes it.
func NextWhileWaiting(ch ledger.Charter, p holders.Pending, command string) string {
	cooling := ch.Terms().Cooling
	switch {
	case p.Request == "" && len(ch.Guardians) == 0:
		return fmt.Sprintf("the change needs guardians, which takes three steps with the kit and at least %s; step 1: the owner invites two or more "+
			"with holdfast guardian invite NAME, and then runs: %s; a new vault needs no wait: %s", prose.FormatSpan(cooling), HintAppoint, HintMove)
	case p.Appoints != nil:
		return fmt.Sprintf("step 1 of 3 is done: %s are requested as guardians; step 2 is due %s: %s, which then names step 3",
			prose.Some(p.Appoints), dueText(p), newstext.Complete(p.Request))
	case p.Request == "":
		return fmt.Sprintf("the guardians must approve the change, and the last step is due %s after that; to request it, the owner runs: %s",
			prose.FormatSpan(cooling), command)
	case p.Missing > 0:
		return fmt.Sprintf("the change is requested, and %s: holdfast guardian approve %.8s; the last step is the owner's, at most %s after that",
			newstext.WhoMustApprove(p.Missing, p.Undecided), p.Request, prose.FormatSpan(cooling))
	}
	return "the change is approved; the last step is due " + dueText(p) + ": " + command
}

func dueText(p holders.Pending) string {
	switch {
	case p.Passed:
		return "now"
	case p.Due.IsZero():
		return "when its cooling-off has ended"
	}
	return "on " + typed.FormatTime(p.Due)
}
