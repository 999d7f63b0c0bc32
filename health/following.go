package health

import (
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/status"
)

// This file holds the steps of a vault that follows its operators. While it has a quorum, none needs the owner's kit.

// AwaitOperators is the remedy that the members carry out, once their operators have admitted a server.
const AwaitOperators remedy.Kind = "await_operators"

// byOperators says what the members do, and where to see how far they are.
func byOperators(text string) remedy.Remedy {
	return remedy.Remedy{Kind: AwaitOperators, Text: text + "; " + remedy.Here + " shows who is there, and who waits for admission", Command: remedy.Command{"network", "status"}}
}

// planWhileFollowing returns nil for a step that is the same in every vault.
func (f Facts) planWhileFollowing(s status.Step) remedy.Plan {
	if !f.Charter.Follows() || !f.Status.HasQuorum() {
		return nil
	}
	switch s.Kind {
	case status.StepReplace:
		text := "the operators give its vote to a newcomer after " + prose.FormatSpan(f.Charter.AbsentAfter())
		return remedy.Plan{situation.Revive(s), byOperators(situation.IfGoneForGood(s) + text)}
	case status.StepAddServer:
		return remedy.Plan{situation.Revive(s), byOperators(situation.IfGoneForGood(s) + "the operators invite and admit a newcomer that takes over its data")}
	case status.StepRenewVotes:
		return remedy.Plan{byOperators("the operators give a rebuilt server its vote again once they have admitted it")}
	case status.StepFinishChange:
		const text = "if the operators began the change, they finish it within an hour; otherwise, "
		plan := f.Store.Plan(s)
		plan[0] = plan[0].After(text)
		return plan
	}
	return nil
}

// departureWhileFollowing is departureNext in a vault that follows.
func departureWhileFollowing(ch ledger.Charter) remedy.Remedy {
	if len(ch.Candidates) > 0 {
		return byOperators("the other operators take over by themselves")
	}
	return byOperators("the other operators take over by themselves, and may need a newcomer for that")
}
