package web

import (
	"slices"

	"holdfast/app/messages"
)

// This file holds the rule that the page is never green where the terminal would warn.

// outcome is all that decides a result or a headline.
type outcome struct {
	claim concern // what a screen or an action has found by itself
	word  phrase  // sums the claim up for the side bar

	failure  string             // the message of the last command, if its exit code is not 0
	warnings []messages.Warning // that the terminal would print
	present  []concern          // the alarms and notes that stand now, the most urgent first

	isPinned      bool // the claim stays on top, as a result does; otherwise an alarm can take its place
	isUnconfirmed bool // the present concerns are not known yet, or an action has ended since they were found
}

// verdictView is a result or a headline as it is drawn.
type verdictView struct {
	concern
	Mark     mark
	Cause    string    // in English
	Also     []concern // further alarms, the claim if an alarm has taken its place, and the notes
	Warnings []messages.Warning

	isUnconfirmed bool
}

// judge decides how a result or a headline is drawn. No other code can name the colour green.
//
// SPEC: Nothing is green while the terminal would warn, an alarm is open, or the facts are out of date.
func judge(o outcome) verdictView {
	const green tone = "good"

	rows := once(o.inOrder())
	view := verdictView{concern: rows[0], Also: rows[1:], Warnings: o.warnings, isUnconfirmed: o.isUnconfirmed}
	if view.IsRefusal() { // nothing was tried, so the warnings are about what would have happened
		return verdictView{concern: view.concern}
	}
	worst := worstOf(rows)
	switch {
	case view.Tone != sound:
	case o.failure != "":
		view.Tone = watch
		view.Warnings = append(slices.Clip(o.warnings), messages.Warning{Message: o.failure})
	case len(o.warnings) > 0:
		view.Tone = watch
	case worst == "" && !o.isUnconfirmed:
		view.Tone = green
		for i := range view.Also {
			if view.Also[i].Tone == sound {
				view.Also[i].Tone = green
			}
		}
	}

	switch {
	case o.claim.Tone.IsAlarm() && o.word.Key != "":
		view.Mark = mark{worst, o.word}
	case worst != "":
		view.Mark = mark{worst, say("mark_attention")}
	case o.isUnconfirmed:
		view.Mark = mark{still, say("mark_checking")}
	case o.word.Key != "":
		view.Mark = mark{view.Tone, o.word}
	}
	return view
}

// inOrder returns the claim and the present concerns. The first alarm comes before a claim that is less grave.
func (o outcome) inOrder() []concern {
	firstAlarm := slices.IndexFunc(o.present, func(c concern) bool { return c.Tone.IsAlarm() })
	if o.isPinned || firstAlarm < 0 || !o.present[firstAlarm].Tone.isGraverThan(o.claim.Tone) {
		return slices.Concat([]concern{o.claim}, o.present)
	}
	alarms := alarmsIn(o.present)
	if o.claim.Text.Key == "" {
		return slices.Concat(alarms, notesIn(o.present))
	}
	return slices.Concat(alarms, []concern{o.claim}, notesIn(o.present))
}

func (t tone) isGraverThan(other tone) bool {
	alarms := []tone{watch, bad}
	return slices.Index(alarms, t) > slices.Index(alarms, other)
}

// worstOf is empty if no row is an alarm.
func worstOf(rows []concern) (worst tone) {
	for _, c := range rows {
		if c.Tone.isGraverThan(worst) {
			worst = c.Tone
		}
	}
	return worst
}

func alarmsIn(rows []concern) []concern {
	return slices.DeleteFunc(slices.Clone(rows), func(c concern) bool { return !c.Tone.IsAlarm() })
}

func notesIn(rows []concern) []concern {
	return slices.DeleteFunc(slices.Clone(rows), func(c concern) bool { return c.Tone.IsAlarm() })
}

// beside returns the outcome of a result, with the alarms of a headline among its present concerns.
func (o outcome) beside(headline verdictView) outcome {
	o.isPinned = true
	if headline.isUnconfirmed { // the action may have ended its alarms
		o.isUnconfirmed = true
		return o
	}
	o.present = slices.Concat(o.present, alarmsIn(append([]concern{headline.concern}, headline.Also...)))
	return o
}
