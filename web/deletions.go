package web

import (
	"net/http"
	"time"

	"holdfast/ledger"
	"holdfast/web/overview"
)

// requestRows is how many timelines one page has.
const requestRows = 10

type deletionsView struct {
	Facts        knowledge
	Requests     paged[requestView]
	Trash, Holds paged[overview.Snapshot]
}

type requestView struct {
	ID, Reason string
	Text, Next phrase
	Mark       mark
	Stages     []stage
	Changes    []changeRow
	Meaning    *meaning // of a deletion that is requested
	Buttons    []link
}

// stage is a point on a timeline.
type stage struct {
	Class        string // done, now, ahead or stopped
	Name, Detail phrase
}

func (s *Server) showDeletions(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.facts.renewFor(r)
	k := s.know(v)
	s.render(w, r, s.factsPage(v, k, "deletions", deletionsView{
		Facts: k,
		Requests: pageOf(r, "requests", requestRows, k.Requests, func(one overview.Request) requestView {
			return requestViewOf(v, k.Facts, one)
		}),
		Trash: pageOf(r, "trash", pageRows, k.Trash, same), Holds: pageOf(r, "holds", pageRows, k.Holds, same),
	}))
}

// askedFor says who asks for what.
func askedFor(r overview.Request) phrase {
	who := say("by_device", "name", r.By)
	if r.By == "" {
		who = say("by_owner")
	}
	return say("request_"+string(r.Kind), "who", who, "n", r.Snapshots)
}

func requestViewOf(v *vaultState, f overview.Facts, r overview.Request) requestView {
	view := requestView{ID: short(r.ID), Reason: r.Reason, Text: askedFor(r), Mark: mark{still, say("state_" + string(r.State))}, Stages: stagesOf(f, r)}
	view.Changes = changeRows(r.Changes)
	if r.Facts != nil {
		view.Meaning = new(meaningOf(v.name, overview.Matter{Kind: r.Kind, State: r.State, Facts: *r.Facts}))
	}
	switch {
	case r.Attention:
		view.Mark.Tone = bad
		view.Next, view.Buttons = adviceOn(v, f, r)
	case r.InTrash:
		view.Mark, view.Next, view.Buttons = mark{watch, say("stage_trash")}, say("next_trash"), []link{v.button("undo", "request", r.ID)}
	}
	return view
}

// stagesOf lays out the way from a request to erasure, and marks how far it has come.
func stagesOf(f overview.Facts, r overview.Request) []stage {
	approval := stage{Name: say("stage_approval"), Detail: say("stage_approved", "have", len(r.Approvals), "need", f.Threshold)}
	if len(f.Guardians) == 0 || r.Kind == ledger.RequestExpiry {
		approval.Detail = say("stage_unneeded")
	} else if len(r.Approvals) > 0 {
		approval.Detail = say("stage_approved_by", "names", r.Approvals, "count", approval.Detail)
	}
	all := []stage{{Name: say("stage_asked"), Detail: say("as_is", "text", r.Asked)}, approval, {Name: say("stage_cooling")}, {Name: say("stage_trash")}, {Name: say("stage_erased")}}
	if !r.Cooled.IsZero() {
		all[2].Detail = say("until", "time", r.Cooled)
	}
	if !r.UndoUntil.IsZero() {
		all[3].Detail = say("until", "time", r.UndoUntil)
	}
	if r.State == ledger.StateCertified && isAtOnce(r.Asked, r.Deleted) {
		all[2].Detail = say("stage_skipped")
	}
	if r.State == ledger.StateCertified && isAtOnce(r.Deleted, r.UndoUntil) {
		all[3].Detail = say("stage_skipped")
	}
	if r.Kind == ledger.RequestCharter {
		all = append(all[:3], stage{Name: say("stage_applied")})
	}
	at := min(reached(f, r), len(all))
	for i := range all {
		switch {
		case i < at:
			all[i].Class = "done"
		case i == at:
			all[i].Class = "now"
		default:
			all[i].Class = "ahead"
		}
	}
	if !r.State.Open() && r.State != ledger.StateCertified {
		end := stage{Class: "stopped", Name: say("state_" + string(r.State))}
		if len(r.Vetoes) > 0 {
			end.Detail = say("by_names", "names", r.Vetoes)
		}
		return append(all[:at], end)
	}
	return all
}

// isAtOnce reports whether a stage is known to have taken less time than the page can show.
func isAtOnce(begun, ended time.Time) bool {
	known := !begun.IsZero() && !ended.IsZero()
	return known && ended.Sub(begun) < time.Minute
}

// reached returns the number of stages that are over.
func reached(f overview.Facts, r overview.Request) int {
	switch r.State {
	case ledger.StateRequested:
		return 1
	case ledger.StateCooling, ledger.StateRetained:
		return 2
	case ledger.StatePassed:
		return 3
	case ledger.StateUndone:
		return 4
	case ledger.StateCertified:
		if r.InTrash {
			return 3
		}
		return 5
	}
	if len(f.Guardians) > 0 && len(r.Approvals) >= f.Threshold {
		return 2
	}
	return 1
}
