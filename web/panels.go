package web

import "slices"

// This file holds the rule that alarms, good news and notes never share a box.

// mostConcerns is how many further alarms are listed below a headline.
const mostConcerns = 6

// panel is a box of concerns of one sort.
type panel struct {
	Tone tone
	Rows []concern
	More int // alarms that are not listed
}

// sortOf is the same for all alarms. Notes share the box of what is sound and not green.
func sortOf(t tone) tone {
	switch t {
	case watch, bad:
		return watch
	case sound, partly:
		return still
	}
	return t
}

// panelOf lists no more than some alarms, and all other rows.
func (v verdictView) panelOf(sort tone, mostAlarms int) panel {
	rows := slices.DeleteFunc(slices.Clone(v.Also), func(c concern) bool { return sortOf(c.Tone) != sort })
	if !sort.IsAlarm() {
		return panel{Tone: sort, Rows: rows}
	}
	listed := min(len(rows), mostAlarms)
	return panel{Tone: worstOf(rows), Rows: rows[:listed], More: len(rows) - listed}
}

// Within returns what shares the headline's box.
func (v verdictView) Within() panel { return v.panelOf(sortOf(v.Tone), mostConcerns) }

// Apart returns the boxes below the headline's, the most urgent first.
func (v verdictView) Apart() (all []panel) {
	for _, sort := range []tone{watch, still} {
		if p := v.panelOf(sort, mostConcerns); len(p.Rows) > 0 && sort != sortOf(v.Tone) {
			all = append(all, p)
		}
	}
	return all
}

// FirstAlarm returns what stands below a result.
func (v verdictView) FirstAlarm() panel { return v.panelOf(watch, 1) }
