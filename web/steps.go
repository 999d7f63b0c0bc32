package web

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/language"
	"holdfast/internal/remedy"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// This file holds the rule that every next step has a button, or shows its command. The steps themselves come from
// package health, or from the command that has failed.

// sayPlan words each remedy with the key of its kind, for a place without buttons.
func sayPlan(plan remedy.Plan) phrase { return withPlan(nil, concern{}, plan).Next }

// withPlan gives a concern its next steps. Without a vault they get no buttons.
func withPlan(v *vaultState, c concern, plan remedy.Plan) concern {
	c.Next = phrase{}
	for _, r := range plan.Ordered() {
		p := say("next_"+string(r.Kind), "names", r.Names, "command", wholeText(r.Command.String()))
		p.step = r
		c.Next = c.Next.followedBy(p)
	}
	return withWaysTo(v, c, plan)
}

// withWaysTo adds the button of each remedy to a concern that has words. One without a button gets its command.
func withWaysTo(v *vaultState, c concern, plan remedy.Plan) concern {
	for _, r := range plan.Ordered() {
		if b, has := buttonFor(v, r); has {
			c.Buttons = append(c.Buttons, b)
		} else if commandOf(r) != "" {
			c.Next.steps = append(c.Next.steps, r)
		}
	}
	c.Buttons = unseenButtons(c.Buttons, map[string]bool{})
	return c
}

// withStepsOf completes the row of a concern with its remedies.
func withStepsOf(v *vaultState, f overview.Facts, row concern, c overview.Concern) concern {
	plan, isVague := c.Plan(), row.Next.Key == "next_status"
	hasKinds := slices.ContainsFunc(plan, func(r remedy.Remedy) bool { return r.Kind != "" })
	switch {
	case len(row.Buttons) > 0, row.URL != "": // an action or a page has the way on
		return row
	case row.Next.Key == "": // it leaves the step to the row of its cause
		return row
	case f.Store.Alone, f.Store.Elsewhere: // the row has its own words about disks
		return row
	case isVague && hasKinds:
		return withPlan(v, row, plan)
	case isVague, hasKinds:
		return withWaysTo(v, row, plan)
	}
	return row
}

// rowOf words any concern by its kind and its remedies.
func rowOf(v *vaultState, c overview.Concern) concern {
	return withPlan(v, concern{Tone: toneOf(c), Text: gloss(string(c.Kind), plainly(c.Subject))}, c.Plan())
}

// inTerminalWords is a remedy as the terminal words it, made into a sentence. A command alone gets no full stop.
func inTerminalWords(r remedy.Remedy) phrase {
	text := r.String()
	if text == r.Command.String() || onlyCommand.MatchString(text) {
		return say("step_command", "before", "", "command", wholeText(text), "after", "")
	}
	if !strings.HasPrefix(text, "holdfast ") {
		first, size := utf8.DecodeRuneInString(text)
		text = string(unicode.ToUpper(first)) + text[size:]
	}
	if r.Command == nil {
		return say("step_words", "text", wholeText(text))
	}
	before, after, _ := strings.Cut(text, r.Command.String())
	return say("step_command", "before", wholeText(before), "command", wholeText(r.Command.String()), "after", wholeText(after+"."))
}

// onlyCommand matches a step that has no Command, and whose words are one.
var onlyCommand = regexp.MustCompile(`^sudo |^` + commandName.String() + `( --[a-z-]+( [A-Z/]\S*| '[^']*')?)*$`)

// worded gives a remedy without a sentence that fits it the terminal's words, after their gloss.
func (v *voice) worded(p phrase) phrase {
	sentence, isKnown := v.Lookup(p.Key, p.Values)
	lacksNames := len(p.step.Names) == 0 && strings.Contains(sentence, "{names}")
	fits := isKnown && !lacksNames
	if fits || p.step.String() == "" {
		return p
	}
	words, summary := inTerminalWords(p.step), say("gloss_"+p.Key)
	if v.Tag != language.English && v.Text[summary.Key] != "" {
		words = summary.followedBy(words)
	}
	words.then, words.steps = append(words.then, p.then...), p.steps
	return words
}

func buttonFor(v *vaultState, r remedy.Remedy) (_ link, has bool) {
	if v == nil {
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
	case situation.KindOf(status.StepBackup), situation.KindOf(status.StepBackupAgain):
		return link{URL: v.tabURL("jobs"), Text: say("tab_jobs")}, true
	case health.ReplaceCopy, health.AskForNewLine, health.AskForAddressLine, health.SeeProvider:
		return v.button("offsite"), true
	case health.AppointGuardians:
		return v.button("add-guardian"), true
	case health.ChangeOperators:
		return v.button("follow"), slices.Equal(r.Command, health.FollowNetwork())
	}
	return link{}, false
}

// commandOf returns the name of the command that a remedy has, or that its words name first; empty if there is none.
func commandOf(r remedy.Remedy) string {
	return commandName.FindString(cmp.Or(r.Command.String(), r.Text))
}

var commandName = regexp.MustCompile(`holdfast( [a-z][a-z0-9-]*){1,2}`)

// showsCommandOf reports whether a text has the command of a remedy.
func showsCommandOf(text string, r remedy.Remedy) bool { return strings.Contains(text, commandOf(r)) }
