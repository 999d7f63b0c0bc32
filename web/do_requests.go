package web

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"holdfast/app/messages"
	"holdfast/ledger"
	"holdfast/web/overview"
)

// requestForm shows the request that the address names. Without one, it is about the whole trash.
func requestForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		if o.get("request") == "" {
			return form{}
		}
		i := slices.IndexFunc(f.Requests, func(r overview.Request) bool { return r.ID == o.get("request") })
		if i < 0 || !f.Requests[i].State.Open() && !f.Requests[i].InTrash {
			return obstacle(say("error_request_ended"))
		}
		return form{Body: requestViewOf(o.Vault, f, f.Requests[i])}
	})
}

// adviceOn says what an open request waits for, and how it is stopped or completed.
func adviceOn(v *vaultState, f overview.Facts, r overview.Request) (next phrase, buttons []link) {
	next = whoVetoes(f, r)
	if r.OwnerVetoes {
		buttons = []link{v.button("veto", "request", r.ID)}
	}
	switch {
	case r.Kind != ledger.RequestCharter:
	case r.State == ledger.StatePassed:
		next, buttons = say("next_finish", "veto", next), append([]link{v.button("finish", "request", r.ID)}, buttons...)
	case r.State == ledger.StateCooling:
		next = say("next_cooling", "time", r.Cooled, "veto", next)
	case len(r.Approvals) < f.Threshold:
		next = say("next_approvals", "n", f.Threshold-len(r.Approvals), "veto", next)
	}
	return next, buttons
}

func whoVetoes(f overview.Facts, r overview.Request) phrase {
	var names []string
	for _, g := range f.Guardians {
		names = append(names, g.Name)
	}
	switch {
	case len(names) == 0:
		return say("next_veto_owner")
	case r.OwnerVetoes:
		return say("next_veto_guardian", "names", names)
	}
	return say("next_veto_only_guardian", "names", names)
}

// vetoForm does not ask for a kit that the vault would refuse.
func vetoForm(o *order) form {
	f := o.know(o.Vault).Facts
	for _, r := range f.Requests {
		if r.ID == o.get("request") && r.State.Open() && !r.OwnerVetoes {
			return obstacle(whoVetoes(f, r))
		}
	}
	return requestForm(o)
}

// requestName says which request a result is about; nothing if the address names none.
func (o *order) requestName() phrase {
	if o.get("request") == "" {
		return phrase{}
	}
	return say("done_request", "id", short(o.get("request")))
}

func finishChange(_ context.Context, o *order) (report, error) {
	return o.change("--", o.get("request"))
}

func vetoRequest(_ context.Context, o *order) (report, error) {
	return o.runFor(concern{Text: say("veto_done"), Next: o.requestName()}, "release", "veto", withKit, "--", o.get("request"))
}

func undoDeletion(_ context.Context, o *order) (report, error) {
	args := []string{"trash", "undo", "--all"}
	if id := o.get("request"); id != "" {
		args = []string{"trash", "undo", "--", id}
	}
	return o.runFor(concern{Text: say("undo_done"), Next: o.requestName()}, args...)
}

// newsEvent is what identifies an event. Its message changes with its state.
type newsEvent struct{ id, message string }

// news runs holdfast news, and reports all events but those that were previewed. They are also its Body.
func (o *order) news(flags ...string) (report, error) {
	var events []newsEvent
	r := report{concern: concern{Tone: still, Text: say("news_list")}}
	shown, _ := o.Previewed.Body.([]newsEvent)
	out := &output{task: o.task, each: func(kind string, line []byte) {
		var e messages.News
		if kind != e.MessageType() || json.Unmarshal(line, &e) != nil {
			return
		}
		if event := (newsEvent{e.ID, e.Message}); !e.Covered && !slices.Contains(shown, event) {
			events, r.Points = append(events, event), append(r.Points, sayNews(e.Kind, cmp.Or(e.Plain, e.Message)))
		}
	}}
	if heard, err := o.execute(o.vaultName(), "", out, append([]string{"news"}, flags...)); err != nil {
		return o.failed(heard, err)
	}
	r.Body = events
	return r, nil
}

// previewNews shows all events, since all of them are acknowledged together.
func previewNews(_ context.Context, o *order) (report, error) {
	r, err := o.news()
	if r.Tone != bad && len(r.Points) == 0 {
		r.Text = say("news_none")
	}
	return r, err
}

// acknowledgeNews refuses if an event has come since the preview. One that comes in the last moment is shown in the result.
func acknowledgeNews(_ context.Context, o *order) (report, error) {
	switch r, err := o.news(); {
	case err != nil || r.Tone == bad:
		return r, err
	case len(r.Points) > 0:
		return refuse(say("preview_outdated", "back", say("back")))
	}
	r, err := o.news("--seen")
	if err != nil || r.Tone == bad {
		return r, err
	}
	r.Tone, r.Text = sound, say("news_done")
	if len(r.Points) > 0 {
		r.Tone, r.Next = watch, say("news_late")
	}
	return r, nil
}
