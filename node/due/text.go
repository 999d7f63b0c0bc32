package due

import (
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
)

// Text says what is due, and what holds it back.
func (s Step) Text() string {
	return s.what() + prose.Mark(s.Vaults > 1, " in "+prose.Plural(s.Vaults, "vault")) + s.why()
}

func (s Step) what() string {
	switch s.Kind {
	case ledger.StepAdmit:
		return s.Name + " is to be taken in"
	case ledger.StepMove:
		return s.Name + " is to vote with the server and zone that are admitted"
	case ledger.StepExpel:
		return s.Name + " is to be removed"
	case ledger.StepReplace, ledger.StepDrop:
		return s.Name + " is to give up its vote"
	case ledger.StepSeat:
		return s.Name + " holds data without a vote"
	default:
		return s.Name + " awaits a change"
	}
}

func (s Step) why() string {
	switch s.Obstacle {
	case "":
		return "; the members make the change in their next turns"
	case ledger.AwaitsRequest:
		return "; the change would void an open request of the owner, and waits for it" + s.until()
	case ledger.AwaitsTrash:
		return "; the change waits for a deletion in the trash" + s.until()
	case ledger.AwaitsAbsence:
		return "; the members wait for its return" + s.until()
	case ledger.AwaitsOperators:
		return "; too few members agree to the change"
	case ledger.AwaitsQuorum:
		return "; too few members answer"
	case ledger.AwaitsMember:
		return "; a further vote would raise the quorum while " + s.ByName + " is missing"
	case ledger.AwaitsSecond:
		return "; one more vote would only raise the quorum, so it waits for a second newcomer"
	case ledger.AwaitsLimit:
		return "; the members have reached their limit of such changes" + s.until()
	case ledger.AwaitsZone:
		return "; with " + s.ByName + ", one zone would have too many votes"
	case ledger.AwaitsCandidate:
		return "; the server of " + s.ByName + " does not answer, has no space, or is not ready to vote"
	case ledger.AwaitsNewcomer:
		return "; the vault needs a newcomer in its place"
	default:
		return "; the change has to wait"
	}
}

func (s Step) until() string {
	if s.Until == 0 {
		return ""
	}
	return " until " + prose.StampText(ledger.Time(s.Until))
}

// Next is what the operators can do; empty if the step only needs time, or if the vault is well without it.
func (s Step) Next() remedy.Remedy {
	if s.Kind == ledger.StepSeat {
		return remedy.Remedy{}
	}
	invite := remedy.Command{"network", "invite", "NAME"}
	switch s.Obstacle {
	case ledger.AwaitsNewcomer:
		orOwn := prose.Mark(s.Kind == ledger.StepDrop, ", or another server of the same operator,")
		return remedy.Stepf("the operators admit one%s with %v; if none has joined, invite one: %v", orOwn, remedy.Command{"network", "admit", "NAME"}, invite)
	case ledger.AwaitsZone:
		return remedy.Stepf("an operator invites a newcomer from another zone than that of %s, and the others admit it: %v", s.ByName, invite)
	case ledger.AwaitsCandidate:
		return remedy.Stepf("ask %s to look at its node with %v", s.ByName, remedy.Command{"node", "status"}).Then("%v", s.orInvite(invite))
	case ledger.AwaitsOperators, ledger.AwaitsQuorum:
		return remedy.Stepf("%v shows who does not answer, and whose admission or vote is missing", remedy.Command{"network", "status"})
	case ledger.AwaitsLimit:
		return remedy.Stepf("the vault's owner can make the change with the kit: %v", remedy.Command{"vault", "change", "--follow-network", "--phrase-file", "KIT"})
	default:
		return remedy.Remedy{}
	}
}

// orInvite names the other way out, if any candidate would do.
func (s Step) orInvite(invite remedy.Command) remedy.Remedy {
	return remedy.Stepf(", or invite another newcomer: %v", invite).OnlyIf(s.TakesOut())
}

// Sentence is Text, followed by Next.
func (s Step) Sentence() remedy.Remedy {
	if next := s.Next(); !next.IsZero() {
		return next.After(s.Text() + "; ")
	}
	return remedy.Stepf("%s", s.Text())
}
