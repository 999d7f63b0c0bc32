package web

import "slices"

// This file holds the rule that alarms, good news and notes never share a box.

// panel is a box of concerns of one sort.
type panel struct {
	Tone tone
	Rows []concern
	More int // alarms that are not listed
}

// sortOf is the same for all alarms. Notes share the box of sound data that needs more copies.
func sortOf(t tone) tone {
	switch {
	case t.isAlarm():
		return watch
	case t == partly:
		return still
	}
	return t
}

func (v verdictView) panelOf(sort tone) panel {
	p := panel{Tone: sort, Rows: slices.DeleteFunc(slices.Clone(v.Also), func(c concern) bool { return sortOf(c.Tone) != sort })}
	if sort.isAlarm() {
		p.More = v.More
	}
	if slices.ContainsFunc(p.Rows, func(c concern) bool { return c.Tone == bad }) {
		p.Tone = bad
	}
	return p
}

// Within returns what shares the verdict's box.
func (v verdictView) Within() panel { return v.panelOf(sortOf(v.Tone)) }

// Apart returns the boxes below the verdict's, the most urgent first.
func (v verdictView) Apart() (all []panel) {
	for _, sort := range []tone{watch, good, still} {
		if p := v.panelOf(sort); len(p.Rows) > 0 && sort != sortOf(v.Tone) {
			all = append(all, p)
		}
	}
	return all
}
