package health

import (
	"context"
	"slices"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/due"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/rpc"
	"holdfast/vault"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

// This file holds the steps of a vault that follows its operators. While it has a quorum, none needs the owner's kit.

// AwaitOperators is the remedy that the members carry out, once their operators have admitted a server or voted for a removal.
const AwaitOperators remedy.Kind = "await_operators"

// byOperators says what the members do, and where to see how far they are.
func byOperators(text string) remedy.Remedy {
	return remedy.Remedy{Kind: AwaitOperators, Text: text + "; " + remedy.Here + " shows who is there, and who waits for admission", Command: remedy.Command{"network", "status"}}
}

// dueWait is how long a status waits for the members' word on what is due.
const dueWait = time.Second

// askDueSteps asks the members only if one of them is in trouble, or is to go.
func (f *Facts) askDueSteps(ctx context.Context, s *vault.Session) []due.Step {
	isLeaving := slices.ContainsFunc(f.Ends, func(e holders.End) bool { return e.Kind == holders.EndDeparture })
	isTroubled := len(f.Due)+len(f.Status.Down())+len(f.Status.Voters.Lost) > 0
	isCalm := !isLeaving && !isTroubled
	if isCalm || !f.Charter.Follows() {
		return nil
	}
	return due.Ask(ctx, followrpc.Client{Opener: rpc.Over[p2p.Stream](s.Replica.Host)}, f.Charter, dueWait)
}

// orDue returns what the members say holds back a step of some kinds. If they name nothing, it returns a general remedy.
// So it does if operators have to agree first, since only the network's status knows which.
func (f Facts) orDue(general remedy.Remedy, kinds ...ledger.StepKind) remedy.Remedy {
	i := slices.IndexFunc(f.Steps, func(s due.Step) bool {
		return slices.Contains(kinds, s.Kind) && s.IsHeld() && s.Obstacle != ledger.AwaitsOperators
	})
	if i < 0 {
		return general
	}
	if f.Steps[i].Next().IsZero() {
		return byOperators(f.Steps[i].Text())
	}
	return f.Steps[i].Sentence().As(AwaitOperators)
}

// takingOut are the steps by which a member goes.
func takingOut() []ledger.StepKind {
	return []ledger.StepKind{ledger.StepExpel, ledger.StepReplace, ledger.StepDrop}
}

// planWhileFollowing returns nil for a step that is the same in every vault.
func (f Facts) planWhileFollowing(s status.Step) remedy.Plan {
	if !f.Charter.Follows() || !f.Status.HasQuorum() {
		return nil
	}
	switch s.Kind {
	case status.StepReplace:
		text := "the operators invite and admit a newcomer, which gets its vote after " + prose.FormatSpan(f.Charter.AbsentAfter())
		return remedy.Plan{situation.Revive(s), f.orDue(byOperators(text), takingOut()...).After(situation.IfGoneForGood(s))}
	case status.StepAddServer:
		return remedy.Plan{situation.Revive(s), byOperators(situation.IfGoneForGood(s) + "the operators invite and admit a newcomer that takes over its data")}
	case status.StepRenewVotes:
		return remedy.Plan{f.orDue(byOperators("the operators give a rebuilt server its vote again once they have admitted it"), ledger.StepMove)}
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
		return remedy.Plan{f.orDue(votes.As(AwaitOperators), ledger.StepExpel), ownerRuns(FollowNetwork()).When("if they do not vote")}
	}
	newcomer := remedy.Stepf("the vault needs a newcomer in its place: an operator invites one with %v, and the others admit it; %v says who has not",
		remedy.Command{"network", "invite", "NAME"}, networkStatus).As(AwaitOperators)
	newcomer = f.orDue(newcomer, takingOut()...)
	if f.Due[i].Kind == follow.Gone {
		newcomer = newcomer.When("if it does not come back")
	}
	return remedy.Plan{newcomer}
}

// nextForEnd is EndNotice.Next, with the members' word on a departure.
func (f Facts) nextForEnd(n EndNotice) remedy.Remedy {
	next := n.Next(f.Charter)
	if next.Kind == AwaitOperators {
		return f.orDue(next, takingOut()...)
	}
	return next
}

// departureWhileFollowing is departureNext in a vault that follows.
func departureWhileFollowing(ch ledger.Charter) remedy.Remedy {
	if len(ch.Candidates) > 0 {
		return byOperators("the other operators take over by themselves")
	}
	return byOperators("the other operators take over if they are enough, and otherwise need a newcomer")
}
