package remedy

import (
	"cmp"
	"slices"
	"strings"

	"holdfast/internal/system/shell"
)

// Kind says what a remedy does. Code decides by it, and the web page finds its translation by it.
type Kind string

// Remedy is one thing that a person can do.
type Remedy struct {
	Kind    Kind
	Text    string   // the English words, which only people read; the command follows them, or stands at Here
	Command Command  // nil for something that is done by hand
	Names   []string // the folders, operators or copies that it is about

	// Destroys says that the remedy deletes data, or gives up the chance to get some back.
	Destroys bool
}

// Here marks the place of the command in a Text.
const Here = "{command}"

// String returns the text and the command.
func (r Remedy) String() string {
	if before, after, found := strings.Cut(r.Text, Here); found {
		return before + r.Command.String() + after
	}
	if r.Text == "" || r.Command == nil {
		return r.Text + r.Command.String()
	}
	return r.Text + ": " + r.Command.String()
}

// After returns the remedy with some words before its own.
func (r Remedy) After(words string) Remedy {
	r.Text = words + cmp.Or(r.Text, Here)
	return r
}

// Command is the arguments of this program, unquoted. A word in capitals, such as KIT, is for the reader to fill in.
type Command []string

// With returns the command with more arguments.
func (c Command) With(args ...string) Command { return slices.Concat(c, args) }

// String returns a line for a shell. It is empty for a nil command.
func (c Command) String() string {
	if c == nil {
		return ""
	}
	words := []string{"holdfast"}
	for _, arg := range c {
		words = append(words, shell.Quote(arg))
	}
	return strings.Join(words, " ")
}

// Plan is the remedies for one situation, the most promising first.
type Plan []Remedy

// Ordered returns the remedies in the order in which they are shown: those that destroy come after all that save.
//
// SPEC: A remedy that destroys comes only after every remedy that saves.
func (p Plan) Ordered() Plan {
	var saving, destroying Plan
	for _, r := range p {
		if r.Destroys {
			destroying = append(destroying, r)
		} else {
			saving = append(saving, r)
		}
	}
	return append(saving, destroying...)
}

// Has reports whether the plan has a remedy of one of some kinds.
func (p Plan) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(p, func(r Remedy) bool { return slices.Contains(kinds, r.Kind) })
}

// String words the ordered plan for a terminal or an alarm.
func (p Plan) String() string {
	var parts []string
	for _, r := range p.Ordered() {
		parts = append(parts, r.String())
	}
	return strings.Join(parts, "; ")
}
