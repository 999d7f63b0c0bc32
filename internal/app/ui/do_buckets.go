package ui

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/webpage"
)

func bucketActions() []action {
	return []action{
		{Name: "add-key", Tab: "buckets", Form: addKeyForm, Do: addKey},
		{Name: "remove-key", Tab: "buckets", Form: removeKeyForm, Do: removeKey},
		{Name: "rewind", Tab: "buckets", Form: rewindForm, Preview: previewRewind, Do: rewind},
	}
}

func addKeyForm(*order) form {
	level := input{Kind: inputOne, Name: "level", Label: say("key_level")}
	for _, l := range keyLevels() {
		key := "key_" + l.name
		level.Options = append(level.Options, option{l.actions.String(), say(key), say(key + "_about"), l.name == "write"})
	}
	return form{Fields: []input{ask(inputText, "name", "key_name"), ask(inputText, "bucket", "key_bucket").optional(), level}}
}

// keyAdded has the fields of s3_key_added that the page shows.
type keyAdded struct {
	ID       string `json:"access_key_id"`
	Secret   string `json:"secret_access_key"`
	Endpoint string `json:"endpoint"`
	Region   string `json:"region"`
}

func addKey(_ context.Context, o *order) (report, error) {
	heard, err := o.run("s3", "key", "add", "--allow="+o.get("level")+":"+cmp.Or(o.get("bucket"), "*"), "--", o.get("name"))
	k := decoded[keyAdded](heard, "s3_key_added")
	if k == nil {
		return o.failed(heard, err)
	}
	return report{
		concern: concern{Tone: good, Text: say("key_added", "name", o.get("name")), Next: say("key_added_next")},
		Lines: []copyLine{
			{say("key_id"), k.ID}, {say("key_secret"), k.Secret}, {say("key_endpoint"), k.Endpoint}, {say("key_region"), k.Region},
		},
	}, nil
}

func removeKeyForm(o *order) form {
	all, _ := o.keysOf(o.Vault) // the tab says why
	if len(all) == 0 {
		return obstacle(say("keys_none"))
	}
	which := input{Kind: inputOne, Name: "id", Label: say("keys")}
	for _, k := range all {
		which.Options = append(which.Options, option{Value: k.ID, Label: say("as_is", "text", k.Name), About: say("as_is", "text", k.ID)})
	}
	return form{Fields: []input{which}}
}

func removeKey(_ context.Context, o *order) (report, error) {
	if heard, err := o.run("s3", "key", "remove", "--", o.get("id")); err != nil {
		return o.failed(heard, err)
	}
	return succeed(say("key_removed"), say("key_removed_id", "id", o.get("id")))
}

// rewindForm takes the bucket as a text, since one that was deleted is in no list.
func rewindForm(*order) form {
	f := form{Fields: []input{ask(inputText, "bucket", "rewind_bucket"), ask(inputText, "to", "rewind_to")}}
	for _, in := range []input{ask(inputCheck, "drop-locked", "rewind_locked"), ask(inputCheck, "allow-incomplete", "rewind_incomplete")} {
		in.Optional, in.Folded = true, true
		f.Fields = append(f.Fields, in)
	}
	return f
}

// rewound has the fields of bucket_rewind that the page shows.
type rewound struct {
	To                  time.Time `json:"to"`
	Undo                time.Time `json:"undo_to"`
	Back, Changed, Gone struct{ Objects, Bytes int64 }
	Others, Locked      int64
	Existed, Complete   bool
	Access              bool
	Prefix              string
}

func (o *order) rewind(flags ...string) (*rewound, transcript, error) {
	for _, name := range []string{"drop-locked", "allow-incomplete"} {
		if o.get(name) != "" {
			flags = append(flags, "--"+name)
		}
	}
	heard, err := o.run(slices.Concat([]string{"bucket", "rewind"}, flags, []string{"--", o.get("bucket")})...)
	return decoded[rewound](heard, "bucket_rewind"), heard, err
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
	return all
}

func previewRewind(_ context.Context, o *order) (report, error) {
	m, heard, err := o.rewind("--dry-run", "--to="+o.get("to"))
	switch {
	case m == nil:
		return o.failed(heard, err)
	case m.Locked > 0 && o.get("drop-locked") == "":
		return refuse(say("rewind_needs_locked", "choice", say("rewind_locked")))
	case !m.Complete && o.get("allow-incomplete") == "":
		return refuse(say("rewind_needs_incomplete", "choice", say("rewind_incomplete")))
	case len(m.points()) == 0:
		return refuse(say("rewind_same", "bucket", o.get("bucket"), "time", m.To))
	}
	plan := say("rewind_plan", "bucket", o.get("bucket"), "time", m.To)
	r := report{concern: concern{Tone: watch, Text: plan, Next: say("rewind_plan_next")}}
	if r.Points, r.Body = m.points(), m.To; !m.Existed && m.Prefix == "" {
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
	done := concern{Tone: good, Text: say("rewind_done", "bucket", o.get("bucket"), "time", m.To)}
	if !m.Undo.IsZero() {
		undo := o.Vault.doURL("rewind", "bucket", o.get("bucket"), "to", m.Undo.Format(time.RFC3339))
		done.Buttons = []link{{URL: undo, Text: say("rewind_undo")}}
	}
	return report{concern: done}, nil
}
