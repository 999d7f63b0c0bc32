package health

import (
	"fmt"

	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// This file holds the steps of a change of operators that has to wait. Each says where the owner is, and when the next is due.

// HintAppoint requests the first guardians, once they are invited and verified.
func HintAppoint() remedy.Command {
	return remedy.Command{"vault", "change", "--add-guardian", "NAME", "--add-guardian", "NAME", "--phrase-file", "KIT"}
}

// The remedies that change a vault's operators.
const (
	ChangeOperators  remedy.Kind = "change_operators" // the command makes the change, requests it, or completes it
	InviteOperator   remedy.Kind = "invite_operator"  // the command is of use only after that
	InviteSpare      remedy.Kind = "invite_spare"     // the same before any operator is lost
	AppointGuardians remedy.Kind = "appoint_guardians"
	AwaitApproval    remedy.Kind = "await_approval"
	AwaitCoolingOff  remedy.Kind = "await_cooling_off"
)

// FollowNetwork returns the command of HintFollow.
func FollowNetwork() remedy.Command { return situation.ChangeVault("--follow-network") }

func ownerRuns(command remedy.Command) remedy.Remedy {
	return remedy.Remedy{Kind: ChangeOperators, Text: "the owner runs", Command: command}
}

// afterInvitation makes a change of operators depend on a new one. The words go before its own.
func afterInvitation(words string, change remedy.Remedy) remedy.Remedy {
	change.Kind = InviteOperator
	return change.After(words)
}

// NextWhileWaiting is the owner's next step towards a change of operators that needs guardians. Command requests
// that change, and completes it.
func NextWhileWaiting(ch ledger.Charter, p holders.Pending, command remedy.Command) remedy.Remedy {
	cooling, whenDue := prose.FormatSpan(ch.Terms().Cooling), AwaitCoolingOff
	if p.Passed {
		whenDue = ChangeOperators
	}
	switch {
	case p.Request == "" && len(ch.Guardians) == 0:
		return remedy.Stepf("the change needs guardians, which takes three steps with the kit and at least %s; step 1: the owner invites two or more "+
			"with %v, and then runs: %v; a new vault needs no wait: %v",
			cooling, remedy.Command{"guardian", "invite", "NAME"}, HintAppoint(), HintMove()).As(AppointGuardians)
	case p.Appoints != nil:
		return remedy.Remedy{Kind: whenDue, Command: situation.ChangeVault(fmt.Sprintf("%.8s", p.Request)), Text: fmt.Sprintf(
			"step 1 of 3 is done: %s are requested as guardians; step 2 is due %s: "+remedy.Here+", which then names step 3", prose.Some(p.Appoints), dueText(p))}
	case p.Request == "":
		return ownerRuns(command).After("the guardians must approve the change, and the last step is due " + cooling + " after that; to request it, ")
	case p.Missing > 0:
		return remedy.Remedy{Kind: AwaitApproval, Command: remedy.Command{"guardian", "approve", fmt.Sprintf("%.8s", p.Request)}, Text: fmt.Sprintf(
			"the change is requested, and %s: "+remedy.Here+"; the last step is the owner's, at most %s after that", newstext.WhoMustApprove(p.Missing, p.Undecided), cooling)}
	}
	return remedy.Remedy{Kind: whenDue, Text: "the change is approved; the last step is due " + dueText(p), Command: command}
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
