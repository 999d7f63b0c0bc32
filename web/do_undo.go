package web

import (
	"context"
	"encoding/json"

	"holdfast/app/messages"
)

// mostConflicts is how many conflicts the page names.
const mostConflicts = 50

func undoChangesForm(*order) form {
	return withRewindChoices(ask(inputText, "bucket", "rewind_bucket"), ask(inputText, "key", "changes_key").optional(),
		ask(inputText, "since", "changes_since"), ask(inputText, "until", "changes_until").optional())
}

// conflictList gathers the first conflicts that a rewind prints.
type conflictList []phrase

func (l *conflictList) hear(kind string, line []byte) {
	var m messages.RewindKey
	if kind == m.MessageType() && len(*l) < mostConflicts && json.Unmarshal(line, &m) == nil {
		*l = append(*l, say("rewind_conflict", "key", m.Key))
	}
}

func previewUndoChanges(_ context.Context, o *order) (report, error) {
	m, heard, err := o.rewind(append(o.flags("key", "since", "until"), "--dry-run")...)
	if m == nil {
		return o.failed(heard, err)
	}
	if fault := m.obstacle(o); fault.Key != "" {
		return refuse(fault)
	}
	if len(m.points()) == 0 {
		return refuse(say("changes_nothing"))
	}
	plan := concern{Tone: watch, Text: say("changes_plan", "bucket", o.get("bucket")), Next: say("changes_plan_next")}
	return report{concern: plan, Points: m.points(), Body: []string{"--since=" + fieldTime(m.Since.OrZero()), "--until=" + fieldTime(m.Until.OrZero())}}, nil
}

// undoChanges takes the times of the preview.
func undoChanges(_ context.Context, o *order) (report, error) {
	span, _ := o.Previewed.Body.([]string)
	m, heard, err := o.rewind(append(append(o.flags("key"), span...), "--yes")...)
	if m == nil {
		return o.failed(heard, err)
	}
	return m.result(o, say("changes_done", "bucket", o.get("bucket"))), nil
}
