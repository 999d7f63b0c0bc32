package web

import (
	"slices"
	"strings"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/language"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// This file holds the rule that every next step has a button, or shows its command. The steps themselves come from
// package health, or from the command that has failed.

// sayPlan words each remedy with the key of its kind, for a place without buttons.
func sayPlan(plan remedy.Plan) phrase { return withPlan(nil, concern{}, plan).Next }

// withPlan gives a concern its next steps. Without a vault they get no buttons.
func withPlan(v *vaultState, c concern, plan remedy.Plan) concern {
	c.Next, plan = phrase{}, plan.Ordered()
	for _, r := range plan {
		p := say("next_"+string(r.Kind), "names", r.Names, "command", wholeText(r.Command.String()))
		if r.If != "" { // the sentence of its kind would drop the condition
			p.Key += "_if"
		}
		b, hasButton := buttonFor(v, r)
		if hasButton {
			c.Buttons = append(c.Buttons, b)
		}
		p.step = step{r, hasButton, r.Destroys && !plan[0].Destroys}
		c.Next = c.Next.followedBy(p)
	}
	c.Buttons = unseenButtons(c.Buttons, map[string]bool{})
	return c
}

// step is the remedy that a phrase words.
type step struct {
	remedy.Remedy
	hasButton    bool
	isLastResort bool // it gives data up, and another step may help
}

// Saving returns the sentences without the last resorts, which are folded away below them.
func (p phrase) Saving() phrase {
	p.then = slices.DeleteFunc(slices.Clone(p.then), func(next phrase) bool { return next.step.isLastResort })
	return p
}

// LastResorts returns what Saving leaves out.
func (p phrase) LastResorts() []phrase {
	return slices.DeleteFunc(slices.Clone(p.then), func(next phrase) bool { return !next.step.isLastResort })
}

// withKinds leaves out the steps that have only the terminal's words, which may name its flags.
func withKinds(plan remedy.Plan) remedy.Plan {
	return slices.DeleteFunc(slices.Clone(plan), func(r remedy.Remedy) bool { return r.Kind == "" })
}

// withStepsOf gives the remedies of a concern to a row that has no step of its own.
func withStepsOf(v *vaultState, f overview.Facts, row concern, c overview.Concern) concern {
	plan := c.Plan()
	hasCommand := slices.ContainsFunc(plan, func(r remedy.Remedy) bool { return r.Command != nil })
	switch {
	case len(row.Buttons) > 0, row.URL != "": // an action or a page has the way on
		return row
	case f.Store.Alone, f.Store.Elsewhere: // the row has its own words about disks
		return row
	case row.Next.Key != "next_status":
		return row
	case hasCommand, len(withKinds(plan)) > 0:
		return withPlan(v, row, plan)
	}
	return row
}

// rowOf words any concern by its kind and its remedies.
func rowOf(v *vaultState, c overview.Concern) concern {
	return withPlan(v, concern{Tone: toneOf(c), Text: gloss(string(c.Kind), c.Subject)}, c.Plan())
}

// inTerminalWords is a remedy as the terminal words it, with each command marked as one.
func inTerminalWords(r remedy.Remedy) (all phrase) {
	texts, commands := r.Parts()
	if len(commands) == 0 {
		return say("step_words", "text", wholeText(texts[0]))
	}
	before := texts[0]
	for i, command := range commands {
		all = all.followedBy(say("step_command", "before", wholeText(before), "command", wholeText(command.String()), "after", wholeText(texts[i+1])))
		before = ""
	}
	return all
}

// worded gives a remedy the terminal's words where the page has no sentence that fits it, or no other way to carry it out.
func (v *voice) worded(p phrase) phrase {
	r := p.step
	if r.IsZero() {
		return p
	}
	p.step = step{}
	pattern, isKnown := v.Lookup(p.Key, p.Values)
	lacksNames := len(r.Names) == 0 && strings.Contains(pattern, "{names}")
	hasWay := r.hasButton || r.Command == nil || strings.Contains(pattern, "`")
	switch summary := "gloss_next_" + string(r.Kind); {
	case isKnown && !lacksNames:
		if hasWay || v.hasOwnWordsFor(r.Remedy) {
			return p
		}
	case v.Tag != language.English && v.Text[summary] != "" && r.If == "":
		p.Key = summary
	default:
		p.Key = "step_next"
	}
	p.then = slices.Insert(slices.Clone(p.then), 0, inTerminalWords(r.Remedy))
	return p
}

func buttonFor(v *vaultState, r remedy.Remedy) (_ link, has bool) {
	if v == nil {
		return link{}, false
	}
	if r.Kind == situation.KindOf(status.StepBackup) || r.Kind == situation.KindOf(status.StepBackupAgain) {
		return link{URL: v.tabURL("jobs"), Text: say("tab_jobs")}, true
	}
	if v.facts.peek().Value.Rights == ledger.Append { // the other steps need a machine that may read
		return link{}, false
	}
	switch r.Kind {
	case situation.KindOf(status.StepFromCopy), situation.KindOf(status.StepFetchCopy):
		return v.button("heal"), true
	case situation.KindOf(status.StepMove), situation.BringBackOrMove, health.SpreadAgain:
		return v.button("move"), true
	case situation.KindOf(status.StepRenewVotes), situation.KindOf(status.StepFinishChange):
		return v.button("renew"), true
	case situation.KindOf(status.StepUndo):
		return v.button("undo"), true
	case health.ReplaceCopy, health.AskForNewLine, health.AskForAddressLine, health.SeeProvider:
		return v.button("offsite"), true
	case health.AppointGuardians:
		return v.button("add-guardian"), true
	case health.ChangeOperators:
		return v.button("follow"), slices.Equal(r.Command, health.FollowNetwork())
	}
	return link{}, false
}
