package health

import (
	"slices"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/follow"
	"holdfast/vault/status"
)

// This file holds the steps of a vault that follows its operators. While it has a quorum, none needs the owner's kit.

// AwaitOperators is the remedy that the members carry out, once their operators have admitted a server or voted for a removal.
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
		text := "the operators invite and admit a newcomer, which gets its vote after " + prose.FormatSpan(f.Charter.AbsentAfter())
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

// nextWhileFollowing is the step for the operators that are due to go, and that the members have not let go.
func (f Facts) nextWhileFollowing() remedy.Plan {
	networkStatus := remedy.Command{"network", "status"}
	i := slices.IndexFunc(f.Due, func(i follow.Item) bool { return i.NoSuccessor })
	if i < 0 {
		votes := remedy.Stepf("the vault uses it until %d of its %d voting operators have agreed to the removal, and %v says whose vote is missing",
			f.Charter.Quorum(), len(f.Charter.Members), networkStatus)
		return remedy.Plan{votes.As(AwaitOperators), ownerRuns(FollowNetwork()).When("if they do not vote")}
	}
	newcomer := remedy.Stepf("the vault needs a newcomer in its place: an operator invites one with %v, and the others admit it; %v says who has not",
		remedy.Command{"network", "invite", "NAME"}, networkStatus).As(AwaitOperators)
	if f.Due[i].Kind == follow.Gone {
		newcomer = newcomer.When("if it does not come back")
	}
	return remedy.Plan{newcomer}
}

// departureWhileFollowing is departureNext in a vault that follows.
func departureWhileFollowing(ch ledger.Charter) remedy.Remedy {
	if len(ch.Candidates) > 0 {
		return byOperators("the other operators take over by themselves")
	}
	return byOperators("the other operators take over if they are enough, and otherwise need a newcomer")
}
