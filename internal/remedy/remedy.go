package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Kind says what a remedy does. Code decides by it, and the web page finds its translation by it.
type Kind string

// Remedy is one thing that a person can do. Its words are English, and only people read them.
type Remedy struct {
	Kind    Kind      `json:"kind"`                // such as plug_in; empty for a step that has only words
	If      string    `json:"condition,omitempty"` // when the step is right, such as "if the disk is lost"; the text has these words too
	Text    string    `json:"text"`                // {command} in it marks the place of each command; without that, the command follows
	Command Command   `json:"arguments,omitempty"` // of holdfast; a word in capitals is for the reader to fill in
	More    []Command `json:"more,omitempty"`      // the arguments of further commands that the text names
	Names   []string  `json:"names,omitempty"`     // the folders, operators or copies that it is about

	Destroys bool `json:"destroys,omitempty"` // it deletes data, or gives up the chance to get some back
}

// Here marks the place of a command in a Text. No path or name can contain it.
const Here = "\x00"

// Stepf words a remedy as fmt.Sprintf does. Commands among the arguments stay values, and so do those of remedies and
// plans. The first is the remedy's own. The format must take its arguments in their order.
func Stepf(format string, args ...any) (r Remedy) {
	var commands []Command
	for i, arg := range args {
		if part, ok := arg.(sentence); ok {
			text, named := part.words()
			args[i] = text
			commands = append(commands, named...)
		}
	}
	r.Text = fmt.Sprintf(format, args...)
	if len(commands) > 0 {
		r.Command = commands[0]
	}
	if len(commands) > 1 {
		r.More = commands[1:]
	}
	return r
}

// sentence is a Command, a Remedy or a Plan. Its text has one mark for each of its commands.
type sentence interface {
	words() (text string, commands []Command)
}

func (r Remedy) words() (text string, commands []Command) {
	if r.Command == nil {
		return r.Text, nil
	}
	commands = append([]Command{r.Command}, r.More...)
	switch {
	case strings.Contains(r.Text, Here):
		return r.Text, commands
	case r.Text == "":
		return Here, commands
	}
	return r.Text + ": " + Here, commands
}

// String returns the words, with each command in its place.
func (r Remedy) String() string { return fill(r.words()) }

// Parts returns the words before, between and after the commands. There is one text more than there are commands.
func (r Remedy) Parts() (texts []string, commands []Command) {
	text, commands := r.words()
	texts = make([]string, len(commands)+1)
	copy(texts, strings.SplitN(text, Here, len(texts)))
	return texts, commands
}

func fill(text string, commands []Command) string {
	var line strings.Builder
	for _, c := range commands {
		before, after, _ := strings.Cut(text, Here)
		line.WriteString(before + c.String())
		text = after
	}
	return line.String() + text
}

// IsZero reports whether the remedy says nothing.
func (r Remedy) IsZero() bool { return r.Text == "" && r.Command == nil }

// BeginsWithCommand reports whether no words stand before the command.
func (r Remedy) BeginsWithCommand() bool {
	return r.Command != nil && strings.HasPrefix(cmp.Or(r.Text, Here), Here)
}

// As returns the remedy with a kind.
func (r Remedy) As(kind Kind) Remedy {
	r.Kind = kind
	return r
}

// When returns the remedy under a condition, such as "if the disk is lost".
func (r Remedy) When(condition string) Remedy {
	r.If = condition
	if text, _ := r.words(); text == Here {
		return r.After(condition + ": ")
	}
	return r.After(condition + ", ")
}

// OnlyIf returns the remedy if it applies, and else one that says nothing.
func (r Remedy) OnlyIf(applies bool) Remedy {
	if applies {
		return r
	}
	return Remedy{}
}

// After returns the remedy with some words before its own.
func (r Remedy) After(words string) Remedy {
	text, _ := r.words()
	r.Text = words + text
	return r
}

// Then returns the remedy with more words after its own, which Stepf words.
func (r Remedy) Then(format string, args ...any) Remedy {
	whole := Stepf("%v%v", r, Stepf(format, args...))
	r.Text, r.Command, r.More = whole.Text, whole.Command, whole.More
	return r
}

// Each returns the remedy with a change to each of its commands.
func (r Remedy) Each(change func(Command) Command) Remedy {
	if r.Command != nil {
		r.Command = change(r.Command)
	}
	r.More = slices.Clone(r.More)
	for i, c := range r.More {
		r.More[i] = change(c)
	}
	return r
}
