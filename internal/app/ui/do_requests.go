package ui

import (
	"context"
	"slices"

	"holdfast/internal/app/overview"
	"holdfast/ledger"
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
	var names []string
	for _, g := range f.Guardians {
		names = append(names, g.Name)
	}
	if next = say("next_veto_guardian", "names", names); len(names) == 0 {
		next, buttons = say("next_veto_owner"), []link{v.button("veto", "request", r.ID)}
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

func finishChange(_ context.Context, o *order) (report, error) {
	return o.change("--", o.get("request"))
}

func vetoRequest(_ context.Context, o *order) (report, error) {
	if heard, err := o.runWithKit("release", "veto", "--", o.get("request")); err != nil {
		return o.failed(heard, err)
	}
	return succeed(say("veto_done"), phrase{})
}

func undoDeletion(_ context.Context, o *order) (report, error) {
	args := []string{"trash", "undo", "--all"}
	if id := o.get("request"); id != "" {
		args = []string{"trash", "undo", "--", id}
	}
	if heard, err := o.run(args...); err != nil {
		return o.failed(heard, err)
	}
	return succeed(say("undo_done"), phrase{})
}

// previewNews shows all events, since all of them are acknowledged together.
func previewNews(_ context.Context, o *order) (report, error) {
	if heard, err := o.run("news"); err != nil {
		return o.failed(heard, err)
	}
	r := report{concern: concern{Tone: still, Text: say("news_list")}}
	for _, line := range o.task.snapshot().Lines {
		r.Points = append(r.Points, say("as_is", "text", line))
	}
	return r, nil
}

func acknowledgeNews(_ context.Context, o *order) (report, error) {
	if heard, err := o.run("news", "--seen"); err != nil {
		return o.failed(heard, err)
	}
	return succeed(say("news_done"), phrase{})
}
