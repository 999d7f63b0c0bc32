package remedy

import (
	"slices"
	"strings"
)

// Plan is the remedies for one situation, the most promising first.
type Plan []Remedy

// Planf returns a plan of one remedy, which Stepf words.
func Planf(format string, args ...any) Plan { return Plan{Stepf(format, args...)} }

// Ordered returns the remedies in the order in which they are shown: those that destroy come after all that save.
// It leaves out those that say nothing.
//
// SPEC: A remedy that destroys comes only after every remedy that saves.
func (p Plan) Ordered() Plan {
	var saving, destroying Plan
	for _, r := range p {
		switch {
		case r.IsZero():
		case r.Destroys:
			destroying = append(destroying, r)
		default:
			saving = append(saving, r)
		}
	}
	return append(saving, destroying...)
}

// Has reports whether the plan has a remedy of one of some kinds.
func (p Plan) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(p, func(r Remedy) bool { return slices.Contains(kinds, r.Kind) })
}

// Each returns the plan with a change to each of its commands.
func (p Plan) Each(change func(Command) Command) (changed Plan) {
	for _, r := range p {
		changed = append(changed, r.Each(change))
	}
	return changed
}

// String words the ordered plan for a terminal or an alarm.
func (p Plan) String() string { return fill(p.words()) }

func (p Plan) words() (text string, commands []Command) {
	var texts []string
	for _, r := range p.Ordered() {
		text, named := r.words()
		texts = append(texts, text)
		commands = append(commands, named...)
	}
	return strings.Join(texts, "; "), commands
}
