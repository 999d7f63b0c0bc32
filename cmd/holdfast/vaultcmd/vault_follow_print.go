package vaultcmd

import (
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/follow"
)

func followMessageOf(plan follow.Plan) messages.NetworkPlan {
	m := messages.NetworkPlan{Changes: plan.Has(follow.Included), Waits: plan.Waits, Steps: []messages.FollowStep{}, Idle: plan.Growth.Idle}
	for _, s := range plan.Steps {
		step := messages.FollowStep{Due: cli.DueOf(s.Item), Outcome: s.Outcome, Action: s.Action, Stays: s.Stays, Why: prose.ListOf(s.Why)}
		if s.Action == follow.Replace {
			step.With = s.With.Key.String()
		}
		if s.With.Kind == follow.Arrives {
			step.Newcomer = new(cli.DueOf(s.With))
		}
		m.Steps = append(m.Steps, step)
	}
	return m
}

// ShowFollowing says what is due, and what becomes of each item.
func ShowFollowing(a *cli.App, plan follow.Plan) {
	a.ReportFunc(func() cli.Message { return followMessageOf(plan) }, func() { printFollowPlan(a, plan) })
}

func printFollowPlan(a *cli.App, plan follow.Plan) {
	switch {
	case plan.Waits:
		a.Printf("this change has to wait as a request; the same command completes it\n")
	case plan.Has(follow.Later):
		a.Printf("a part of what is due takes effect at once, and the rest has to wait\n")
	case plan.Has(follow.Included) && plan.Has(follow.NeedsGuardians, follow.NeedsOperator, follow.Unusable):
		a.Printf("only a part of what is due is possible; it takes effect at once\n")
	case plan.Has(follow.Included):
		a.Printf("this change takes effect at once\n")
	case plan.Has(follow.NeedsGuardians, follow.NeedsOperator, follow.Unusable, follow.Unconfirmed):
		a.Printf("nothing that is due can be changed now\n")
	default:
		a.Printf("nothing is due; the rules stay as they are\n")
		a.Say("if an operator is gone for good, the others run: %v", remedy.Command{"network", "remove", "NAME"})
	}
	for _, s := range plan.Steps {
		a.PrintSentence("  " + follow.Item.Text(s.Item) + ": " + outcomeText(s))
	}
}

func outcomeText(s follow.Step) string {
	why, accept := strings.Join(s.Why, ", and "), "--accept "+s.Key.Short()
	switch s.Outcome {
	case follow.Later:
		return actionText(s) + ", in a change that follows" + prose.Mark(why != "", ", since "+why)
	case follow.NeedsGuardians:
		return "this needs guardians, since " + why + "; with them, " + actionText(s)
	case follow.NeedsOperator:
		return "it stays until another operator can take its place"
	case follow.Unusable:
		return "it is left out for now, since " + why
	case follow.Unconfirmed:
		return "it is not confirmed; " + accept + " does that"
	case follow.Declined:
		return "you have decided against this change" + prose.Mark(s.Kind == follow.Arrives, ", or made the vault without it") + "; " + accept + " takes that back"
	}
	return actionText(s)
}

func actionText(s follow.Step) string {
	switch s.Action {
	case follow.Replace:
		with := s.With.String()
		if s.With.Kind == follow.Arrives {
			with += ", " + s.With.Inviter() + ","
		}
		return with + " takes its place" + prose.Mark(s.Stays, "; it may still hold shards, since only guardians can remove another operator")
	case follow.Move:
		return "its seat moves there, which counts as a replacement"
	case follow.Remove:
		return "it is removed without a replacement, so the vault has one operator less"
	case follow.Admit:
		return "it may hold shards, without a vote"
	case follow.Seat:
		return "it takes the seat that is empty"
	}
	return "all members get new vote keys"
}
