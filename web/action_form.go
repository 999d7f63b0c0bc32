package web

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// form is the first step of an action.
type form struct {
	Fields   []input
	Obstacle concern // if it has a tone, it is shown in place of the fields, and the action is refused
	Body     any     // for the action's own template
}

func obstacle(text phrase) form { return form{Obstacle: concern{Tone: still, Text: text}} }

// inputKind is the look of a field. The first four are types of HTML.
type inputKind string

const (
	inputText   inputKind = "text"
	inputNumber inputKind = "number" // a whole one that is not negative
	inputTime   inputKind = "time"
	inputSecret inputKind = "password" // what was typed is never sent back
	inputLines  inputKind = "lines"
	inputCheck  inputKind = "check" // its value is "yes" or empty
	inputOne    inputKind = "one"   // of the options
	inputMany   inputKind = "many"
)

type input struct {
	Kind         inputKind
	Name         string
	Label, About phrase
	Value        string
	Options      []option
	Optional     bool
	Folded       bool // under "More settings"; it should be optional

	flag    string // of the command, if it differs from Name; a refusal of either names this field
	isTyped bool   // it has a text that the form has not proposed
}

type option struct {
	Value        string
	Label, About phrase
	Chosen       bool
}

// ask returns a field whose texts are KEY and KEY_about.
func ask(kind inputKind, name, key string) input {
	return input{Kind: kind, Name: name, Label: say(key), About: say(key + "_about")}
}

func (in input) optional() input { in.Optional = true; return in }

func (in input) folded() input { in.Folded = true; return in }

func (in input) preset(value string) input { in.Value = value; return in }

func (in input) forFlag(name string) input { in.flag = name; return in }

// typedIn returns the fields, and marks those into which something was typed.
func (f form) typedIn(values url.Values) []input {
	fields := slices.Clone(f.Fields)
	for i, in := range fields {
		value := strings.TrimSpace(values.Get(in.Name))
		isChoice := in.Kind == inputCheck || len(in.Options) > 0
		fields[i].isTyped = !isChoice && value != "" && value != in.Value
	}
	return fields
}

// Folds reports whether the form has further settings.
func (f form) Folds() bool {
	return slices.ContainsFunc(f.Fields, func(in input) bool { return in.Folded })
}

// filled puts values in the place of the defaults. A posted form has no value for a box that is not ticked.
func (f form) filled(values url.Values, posted bool) form {
	f.Fields = slices.Clone(f.Fields)
	for i := range f.Fields {
		in := &f.Fields[i]
		if in.Kind == inputSecret || !values.Has(in.Name) && (!posted || in.Kind != inputCheck && in.Kind != inputMany) {
			continue
		}
		in.Value, in.Options = values.Get(in.Name), slices.Clone(in.Options)
		for j, o := range in.Options {
			in.Options[j].Chosen = slices.Contains(values[in.Name], o.Value)
		}
	}
	return f
}

// check returns what is wrong with the values; nothing if the form could have sent them.
func (f form) check(values url.Values) phrase {
	if f.Obstacle.Tone != "" {
		return f.Obstacle.Text
	}
	for _, in := range f.Fields {
		value := strings.TrimSpace(values.Get(in.Name))
		_, noNumber := strconv.ParseUint(value, 10, 40)
		switch {
		case value == "" && !in.Optional:
			return say("field_missing", "field", in.Label)
		case value != "" && in.Kind == inputNumber && noNumber != nil:
			return say("field_no_number", "field", in.Label)
		case (in.Kind == inputOne || in.Kind == inputMany) && slices.ContainsFunc(values[in.Name], in.lacks):
			return say("field_outdated", "field", in.Label)
		}
	}
	return phrase{}
}

func (in input) lacks(value string) bool {
	return !slices.ContainsFunc(in.Options, func(o option) bool { return o.Value == value })
}
