package web

import (
	"slices"

	"holdfast/app/messages"
)

// This file holds the rule that a refused form names its field, in the reader's language, and never a flag.

// refusal is the result of a step that was not taken, as for a mistyped answer.
func refusal(text phrase) concern {
	text.refuses = true
	return concern{Tone: bad, Text: text}
}

// IsRefusal reports whether nothing was tried. That is no alarm, so it is not red.
func (c concern) IsRefusal() bool { return c.Text.refuses }

// refusedField refuses the field whose label has a key.
func refusedField(key string, reason phrase) concern {
	c := refusal(say("field_refused", "fields", quoted(say(key))))
	c.Next = reason
	return c
}

func quoted(label phrase) phrase { return say("field_name", "field", label) }

// isRefused reports whether a command has failed because of what was entered in the task's form.
func (t *task) isRefused(m messages.Failure) bool { return len(t.fields) > 0 && m.IsAboutInput() }

// refusedInput words a failure that what was entered has caused. It names the fields of the flags that the command
// has refused. If the command names none, any field in which something was typed can be the cause.
func (t *task) refusedInput(verdict phrase, m messages.Failure) concern {
	blamed := slices.DeleteFunc(slices.Clone(t.fields), func(in input) bool { return !m.IsAbout(in.Name, in.flag) })
	if len(blamed) == 0 {
		blamed = slices.DeleteFunc(slices.Clone(t.fields), func(in input) bool { return !in.isTyped })
	}
	if len(blamed) == 0 {
		t.unfold()
		return refusal(verdict.followedBy(say("exit_usage")))
	}
	names := quoted(blamed[0].Label)
	for _, in := range blamed[1:] {
		names = say("field_or", "first", names, "second", quoted(in.Label))
	}
	c := refusal(verdict.followedBy(say("field_refused", "fields", names)))
	if len(blamed) == 1 {
		c.Next = blamed[0].About
	}
	return c
}
