package web

import (
	"context"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/bucket/table"
	"holdfast/internal/webpage"
)

// rewindForm takes the bucket as a text, since one that was deleted is in no list.
func rewindForm(*order) form {
	return withRewindChoices(ask(inputText, "bucket", "rewind_bucket"), ask(inputText, "to", "rewind_to"), ask(inputCheck, "missing", "rewind_missing").optional())
}

func withRewindChoices(fields ...input) form {
	locked, incomplete := ask(inputCheck, "drop-locked", "rewind_locked"), ask(inputCheck, "allow-incomplete", "rewind_incomplete")
	return form{Fields: append(fields, locked.optional().folded(), incomplete.optional().folded())}
}

// rewound is a rewind, with the first of its conflicts.
type rewound struct {
	messages.Rewind
	named conflictList
}

func (o *order) rewind(flags ...string) (*rewound, transcript, error) {
	for _, name := range []string{"missing", "drop-locked", "allow-incomplete"} {
		if o.get(name) != "" {
			flags = append(flags, "--"+name)
		}
	}
	var named conflictList
	args := slices.Concat([]string{"bucket", "rewind"}, flags, []string{"--", o.get("bucket")})
	heard, err := o.execute(o.vaultName(), "", &output{task: o.task, each: named.hear}, args)
	m := decoded[messages.Rewind](heard)
	if m == nil {
		return nil, heard, err
	}
	return &rewound{*m, named}, heard, err
}

func (m rewound) points() []phrase {
	var all []phrase
	add := func(key string, objects, bytes int64) {
		if objects > 0 {
			all = append(all, say(key, "n", int(objects), "size", webpage.Size(bytes)))
		}
	}
	add("rewind_back", m.Back.Objects, m.Back.Bytes)
	add("rewind_changed", m.Changed.Objects, m.Changed.Bytes)
	add("rewind_gone", m.Gone.Objects, m.Gone.Bytes)
	add("rewind_others", m.Others, 0)
	add("rewind_unlocked", m.Locked, 0)
	if m.Access {
		all = append(all, say("rewind_access"))
	}
	return append(all, m.conflicts()...)
}

func (m rewound) conflicts() []phrase {
	if m.Conflicts == 0 {
		return nil
	}
	return append([]phrase{say("rewind_conflicts", "n", int(m.Conflicts))}, m.named...)
}

// obstacle names the choice that a planned rewind still needs, if any.
func (m rewound) obstacle(o *order) phrase {
	switch {
	case m.Locked > 0 && o.get("drop-locked") == "":
		return say("rewind_needs_locked", "choice", say("rewind_locked"))
	case m.Exposed > 0:
		return say("rewind_exposes", "n", int(m.Exposed))
	case !m.Complete && o.get("allow-incomplete") == "":
		return say("rewind_needs_incomplete", "choice", say("rewind_incomplete"))
	}
	return phrase{}
}

func previewRewind(_ context.Context, o *order) (report, error) {
	m, heard, err := o.rewind("--dry-run", "--to="+o.get("to"))
	switch {
	case m == nil:
		return o.failed(heard, err)
	case m.obstacle(o).Key != "":
		return refuse(m.obstacle(o))
	case len(m.points()) == 0 && o.get("missing") != "":
		return refuse(say("changes_nothing"))
	case len(m.points()) == 0 && m.Closed != nil:
		return refuse(say("changes_nothing").followedBy(say("rewind_closed")))
	case len(m.points()) == 0:
		return refuse(say("rewind_same", "bucket", o.get("bucket"), "time", m.To))
	}
	plan := say("rewind_plan", "bucket", o.get("bucket"), "time", m.To)
	r := report{concern: concern{Tone: watch, Text: plan, Next: say("rewind_plan_next")}}
	if o.get("missing") != "" {
		r.Text, r.Next = say("changes_plan", "bucket", o.get("bucket")), say("changes_plan_next")
	}
	r.Points, r.Body = m.points(), time.Time(m.To)
	if m.Closed != nil {
		r.Points = append(r.Points, say("rewind_closed"))
	}
	if !m.Existed && m.Prefix == "" {
		r.Points = append(r.Points, say("rewind_removes_bucket"))
	}
	return r, nil
}

// rewind takes the time of the preview: a duration would mean a later one by now.
func rewind(_ context.Context, o *order) (report, error) {
	to, _ := o.Previewed.Body.(time.Time)
	m, heard, err := o.rewind("--yes", "--to="+to.Format(time.RFC3339))
	if m == nil {
		return o.failed(heard, err)
	}
	if o.get("missing") != "" {
		return m.result(o, say("rewind_missing_done", "bucket", o.get("bucket"))), nil
	}
	if m.Closed != nil {
		return m.result(o, say("rewind_objects_done", "bucket", o.get("bucket"), "time", m.To)), nil
	}
	return m.result(o, say("rewind_done", "bucket", o.get("bucket"), "time", m.To)), nil
}

func (m rewound) result(o *order, verdict phrase) report {
	done := concern{Tone: sound, Text: verdict}
	var lines []copyLine
	if m.Closed != nil {
		done.Next = say("rewind_closed")
		lines = []copyLine{{say("rewind_reopen"), m.Closed.Reopen}}
	}
	if m.Closed != nil || m.Conflicts > 0 { // not all is as it was
		done.Tone = watch
	}
	if m.UndoSince != nil {
		undo := o.Vault.doURL("undo-changes", "bucket", o.get("bucket"), "key", table.ByRewind, "since", fieldTime(m.UndoSince.OrZero()), "until", fieldTime(m.UndoUntil.OrZero()))
		done.Buttons = []link{{URL: undo, Text: say("rewind_undo")}}
	}
	if m.Undo != nil {
		undo := o.Vault.doURL("rewind", "bucket", o.get("bucket"), "to", m.Undo.OrZero().Format(time.RFC3339))
		done.Buttons = []link{{URL: undo, Text: say("rewind_undo")}}
	}
	return report{concern: done, Points: m.conflicts(), Lines: lines}
}
