package health

import (
	"slices"

	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/placement/margin"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

// This file holds what an owner and a guardian read about a margin that stays reduced, and about the next loss.

// ShowsMargin reports whether the two numbers are known and worth a line. A store's margin is told in disks.
func (f Facts) ShowsMargin() bool {
	return f.Margin.Level != "" && !margin.Vault{Charter: f.Charter}.IsOneStore()
}

// ofMargin leaves a vault that is not safe to its verdict, which is an alarm already.
func (f Facts) ofMargin() []concern.Concern {
	isOldVault := f.Moves.Folder != ""
	hasOwnAlarm := !f.Visitor && !f.Verdict().Safe()
	if !f.Margin.Level.NeedsPerson() || isOldVault || hasOwnAlarm {
		return nil
	}
	c := warning(MarginLow, "", "the margin of vault "+f.Name+" is reduced: "+f.Margin.String(), NextForGuardian(f.Margin))
	if f.Margin.Level == margin.Critical {
		c.Severity = concern.Critical
	}
	if !f.Visitor {
		c = c.With(f.nextForMargin()...)
	}
	return []concern.Concern{c}
}

// NextForGuardian is the step of a person who cannot change the vault.
func NextForGuardian(r margin.Report) remedy.Remedy {
	tell := remedy.Stepf("tell the vault's owner to run %v", r.Mend.Command())
	if r.Mend == margin.Admit {
		return remedy.Stepf("ask the operators to bring the missing node back, or to admit another; %v shows them what is missing", remedy.Command{"network", "status"})
	}
	if r.LacksQuorum() {
		return remedy.Stepf("have the nodes that are down started again; only if they are gone for good, %v", tell)
	}
	return tell
}

func (f Facts) nextForMargin() remedy.Plan {
	if len(f.Status.Voters.Lost) > 0 {
		plan := f.PlanFor(f.Status.NextForVotes(f.Standing)).Ordered()
		plan[0] = plan[0].After("the owner runs: ")
		return plan
	}
	if gone := f.goneOperators(); len(gone) > 0 {
		return f.PlanFor(f.Status.BringBackOrReplace(gone))
	}
	for _, n := range NoticesOf(f.Ends) {
		if n[0].Kind == holders.EndDeparture || n[0].Kind == holders.EndEviction {
			return remedy.Plan{f.nextForEnd(n)}
		}
	}
	return remedy.Plan{HintVerbose().Step()}
}

// goneOperators names the operators with a server that has been down for longer than the grace.
func (f Facts) goneOperators() (names []string) {
	for _, s := range f.Status.Down() {
		if s.Lasting {
			names = append(names, s.Operator)
		}
	}
	return slices.Compact(names)
}

// replacementInNetwork carries out a step that replaces a member whom a closed network's list has given up. It is nil for
// any other step.
func (f Facts) replacementInNetwork(s status.Step) remedy.Plan {
	replacesMember := s.Kind == status.StepReplace && len(s.Names) > 0
	isOfDisks := len(s.Folders) > 0 || f.Store.Alone
	if !replacesMember || isOfDisks || f.Charter.Follows() {
		return nil
	}
	i := slices.IndexFunc(f.Due, func(i follow.Item) bool { return i.Urgent && i.Kind != follow.Renew && i.Name == s.Names[0] })
	if i < 0 {
		return nil
	}
	item, way := f.Due[i], ownerRuns(FollowNetwork())
	needsGuardians := s.Irreplaceable && item.NoSuccessor
	if item.Waits || needsGuardians {
		way = NextWhileWaiting(f.Charter, requests.PendingFor(f.Cases, f.Charter, item.Key), FollowNetwork())
	}
	if item.NoSuccessor {
		way = afterInvitation("have another operator invited, then ", way)
	}
	return remedy.Plan{situation.Revive(s), way.After(situation.IfGoneForGood(s))}
}

// ofReplacements tells of the next loss before it has happened.
func (f Facts) ofReplacements() []concern.Concern {
	isBeingMended := f.Urgent() || f.Margin.Level.NeedsPerson()
	if f.Readiness == charters.NeedsSpare && f.dueRequest().Request != "" {
		return nil // the spare operator is requested, and ofNetwork names the last step
	}
	isOldVault := f.Moves.Folder != ""
	replacesMembers := !isOldVault && f.Status.Places == nil
	if f.Readiness == charters.Ready || isBeingMended || !replacesMembers {
		return nil
	}
	return []concern.Concern{ofReadiness(f.Readiness, f.Charter, f.Closed, requests.PendingFor(f.Cases, f.Charter))}
}

// TextSpent begins the subject of ReplacementsSpent.
const TextSpent = "the recovery kit has used up its replacements"

// ofReadiness is the note on a vault whose words have spent their replacements.
func ofReadiness(r charters.Readiness, ch ledger.Charter, closed bool, pending holders.Pending) concern.Concern {
	const spent = TextSpent + ": "
	wait := prose.FormatSpan(ch.Terms().Cooling)
	subject := spent + "the next one needs the guardians, and then waits for " + wait
	switch {
	case r == charters.NeedsFirstGuardians && pending.Appoints != nil:
		return note(ReplacementsSpent, spent+"the requested guardians end that", remedy.Stepf("it is due %s: %v", dueText(pending), newstext.Complete(pending.Request)))
	case r == charters.NeedsFirstGuardians:
		return note(ReplacementsSpent, spent+"this vault would refuse to replace another operator",
			remedy.Stepf("keep every server's keys saved, since a server that is rebuilt from them needs no replacement; to allow another, which takes %s, the owner invites two or more guardians with %v, and then runs: %v",
				wait, remedy.Command{"guardian", "invite", "NAME"}, HintAppoint()))
	case r == charters.NeedsSpare && closed:
		return note(ReplacementsSpent, subject, remedy.Remedy{
			Kind: InviteSpare, Text: "to have that wait now, have a spare operator invited, then the owner runs", Command: FollowNetwork(),
		})
	case r == charters.NeedsSpare:
		return note(ReplacementsSpent, subject, remedy.Stepf("to have that wait now, find a spare operator, then the owner runs: %v", situation.ChangeVault("--admit", "NEW")))
	}
	return note(ReplacementsSpent, subject, remedy.Stepf("have each guardian check their key: %v", remedy.Command{"guardian", "confirm"}))
}
