package situation

import (
	"errors"
	"slices"

	"holdfast/internal/remedy"
	"holdfast/p2p/denial"
	"holdfast/vault/status"
)

// Plan returns the remedies that carry out a step. A lone owner has disks, and no operators to ask.
func (s Store) Plan(step status.Step) remedy.Plan {
	if s.IsBehindCopy() {
		return s.fromCopy()
	}
	plan := s.forOwnStore(step)
	if plan == nil {
		plan = inNetwork(step)
	}
	switch step.Kind {
	case status.StepListLost, status.StepOtherCopy:
		return s.WithDisks(WithCopies(plan, step.Leads))
	case status.StepAskOperators: // what the members have forgotten may be in a copy
		return WithCopies(plan, s.Leads())
	}
	return WithCopies(plan, step.Leads)
}

// forOwnStore returns nil for a step that is the same as in a network.
func (s Store) forOwnStore(step status.Step) remedy.Plan {
	is := func(kinds ...status.StepKind) bool { return slices.Contains(kinds, step.Kind) }
	const newest = "plug in the newest disks, and not older copies of them"
	switch {
	case len(step.Folders) > 0 && s.HasFault(), slices.ContainsFunc(step.Full, s.IsBroken):
		return s.Next()
	case s.Elsewhere && is(status.StepMakeRoom, status.StepMoreSpace):
		return only(GoToStore, "free some space on the store's machine; "+remedy.Here+" there says how", remedy.Command{"status"})
	case s.Elsewhere && is(status.StepAskOperators):
		return only(GoToStore, "on the store's machine, "+newest, nil)
	case !s.Alone:
		return nil
	case is(status.StepBringBack, status.StepReplace, status.StepAddServer, status.StepRetry, status.StepCertify), s.HasFault() && is(status.StepMoreSpace, status.StepWait):
		return s.Next()
	case is(status.StepWait) && s.IsExhausted():
		return s.MakeRoom()
	case is(status.StepWait):
		return only(AwaitRebuild, "leave the store running while it rebuilds the data, then", remedy.Command{"status"})
	case is(status.StepMoreSpace):
		return s.MakeRoom()
	case is(status.StepAskOperators):
		return only(PlugInNewest, newest, nil)
	case is(status.StepRenewVotes, status.StepMove):
		if remade := s.Holding(step.Voteless...).Paths(); len(remade) > 0 {
			return only(FinishReplace, "", Replace("", remade[0], remade[0]).Command)
		}
	}
	return nil
}

// Unreachable returns the cause and the remedies for a lone owner's vault that has failed to open with an error.
func (s Store) Unreachable(err error) (cause string, _ remedy.Plan) {
	refusal, refuses := errors.AsType[*denial.Error](err)
	if !refuses || s.HasFault() {
		return s.Cause(), s.Next()
	}
	if refusal.SetBack || refusal.AllVotesLost {
		if refusal.AllVotesLost && s.Alone {
			s.newerIn = s.newestCopy()
		}
		return causeSetBack, s.WithDisks(s.Plan(status.Step{Kind: status.StepAskOperators}))
	}
	return s.Cause(), s.Next()
}
