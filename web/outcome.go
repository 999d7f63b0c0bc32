package web

import (
	"fmt"
	"slices"

	"holdfast/app/messages"
)

// This file holds the rule that the page is never green where the terminal would warn. Every result passes through it.

// mostWarnings is how many warnings of one kind a task keeps, so that unread files crowd out no other.
const mostWarnings = 20

// warn notes what the terminal would print as a warning.
func (t *task) warn(kind messages.WarningKind, text string) {
	w := messages.Warning{Kind: kind, Message: plainly(text)}
	t.change(func(v *taskView) {
		if count := v.countWarnings(kind); count == mostWarnings {
			w.Message = "…"
		} else if count > mostWarnings {
			return
		}
		if !slices.Contains(v.Warnings, w) {
			v.Warnings = append(v.Warnings, w)
		}
	})
}

func (v *taskView) countWarnings(kind messages.WarningKind) (count int) {
	for _, w := range v.Warnings {
		if w.Kind == kind {
			count++
		}
	}
	return count
}

// warningGroup is the sentence of a kind of warnings, above their own words.
type warningGroup struct {
	Text    phrase
	Details []string // in English
}

// byKind keeps the order in which the kinds have first come.
func byKind(all []messages.Warning) (groups []warningGroup) {
	index := map[messages.WarningKind]int{}
	for _, w := range all {
		if _, isKnown := index[w.Kind]; !isKnown {
			index[w.Kind] = len(groups)
			groups = append(groups, warningGroup{Text: sayKind("warning", w.Kind)})
		}
		g := &groups[index[w.Kind]]
		g.Details = append(g.Details, w.Message)
	}
	return groups
}

// outcomeOf returns a task as it is shown now, with the alarms that have come since it began; nil for nil.
func (s *Server) outcomeOf(t *task) *taskView {
	if t == nil {
		return nil
	}
	view := t.snapshot()
	if view.Running {
		return view
	}
	if t.vault != nil {
		v := s.vault(t.vault.name) // a move gives the name to another vault
		k := s.know(v)
		view.isUnconfirmed = k.Outdated || !k.Current
		view.Raised = slices.DeleteFunc(s.alarmsOf(v, k), func(c concern) bool {
			return k.Outdated || slices.ContainsFunc(t.before, c.saysTheSameAs)
		})
	}
	view.Result = view.judge(view.Result)
	return view
}

func (c concern) saysTheSameAs(other concern) bool {
	return fmt.Sprint(c.Text) == fmt.Sprint(other.Text)
}

// judge takes the green from a result whose task has a warning, a failed command or a new alarm.
func (v *taskView) judge(c concern) concern {
	if c.Tone != good {
		return c
	}
	if v.failure != "" {
		v.Warnings = append(v.Warnings, messages.Warning{Message: v.failure})
	}
	switch {
	case len(v.Warnings)+len(v.Raised) > 0:
		c.Tone = watch
	case v.Running, v.isUnconfirmed:
		c.Tone = partly
	}
	return c
}

// alarmsOf returns the alarms of a vault's overview.
func (s *Server) alarmsOf(v *vaultState, k knowledge) []concern {
	view := s.wholeVerdictOf(v, k)
	return slices.DeleteFunc(append([]concern{view.concern}, view.Also...), func(c concern) bool { return !c.Tone.isAlarm() })
}
