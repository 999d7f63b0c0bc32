package web

import (
	"slices"

	"holdfast/app/messages"
)

// mostWarnings is how many warnings of one kind a task keeps, so that unread files crowd out no other.
const mostWarnings = 20

// warn notes what the terminal would print as a warning.
func (t *task) warn(kind messages.WarningKind, text string) {
	w := messages.Warning{Kind: kind, Message: text}
	t.change(func(v *taskView) {
		if count := v.countWarnings(kind); count == mostWarnings {
			w.Message = "…"
		} else if count > mostWarnings {
			return
		}
		if !slices.Contains(v.warnings, w) {
			v.warnings = append(v.warnings, w)
		}
	})
}

func (o outcome) countWarnings(kind messages.WarningKind) (count int) {
	for _, w := range o.warnings {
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
