package web

import (
	"context"
	"net/http"
	"time"

	"holdfast/internal/webpage"
	"holdfast/offsite/friend"
)

const keptEvery = 10 * time.Second

// keptView is the copies that this machine keeps for friends.
type keptView struct {
	verdictView
	Copies []keptCopy
	Offer  []link
	age    *ageView
}

type keptCopy struct {
	friend.Holding
	Percent float64 // of the offer that is used
	Buttons []link
}

func (s *Server) keeper() friend.Home { return friend.Home{Dir: s.cfg.Home.Dir, Now: s.now} }

// keepsCopies is also true if their settings cannot be read, so that a page says so.
func (s *Server) keepsCopies() bool { return s.keeper().KeepsCopies() }

func (s *Server) keptView(wait time.Duration) keptView {
	survey := func(context.Context) (friend.Survey, error) { return s.keeper().Survey() }
	a := s.kept.ask(s, question[friend.Survey]{every: keptEvery, work: survey}, wait).current()
	view := keptView{Offer: []link{s.button("keep-copy")}, age: a.age(s.root()+"/kept", s.now())}
	switch {
	case a.Err != nil:
		view.concern, view.Mark, view.Cause = concern{Tone: bad, Text: say("kept_unread")}, mark{bad, say("mark_unknown")}, causeOf(a.Err)
		return view
	case !a.isCurrent(s.now()):
		view.concern = concern{Tone: still, Text: say("checking")}
		return view
	case len(a.Value.Holdings) == 0:
		view.concern = concern{Tone: still, Text: say("kept_none")}
		return view
	}
	view.concern = concern{Tone: good, Text: say("kept_well"), Next: say("kept_well_next")}
	for _, c := range a.Value.Concerns() { // the worst comes first
		view.Also = append(view.Also, rowOf(nil, c))
		if c.NeedsPerson() && view.Tone == good {
			view.concern, view.Mark = concern{Tone: toneOf(c), Text: say("kept_attention")}, mark{toneOf(c), say("mark_attention")}
		}
	}
	for _, h := range a.Value.Holdings {
		view.Copies = append(view.Copies, keptCopy{h, webpage.Part(h.Counted(), h.Offer), []link{s.button("keep-line", "name", h.Label())}})
	}
	return view
}

func (s *Server) showKept(w http.ResponseWriter, r *http.Request) {
	s.kept.renewFor(r)
	view := s.keptView(patience)
	s.render(w, r, page{Template: "kept", Title: say("kept_title"), Body: view, Place: s.root() + "/kept", Live: 2 * liveQuick, Age: view.age})
}

func (s *Server) checkKept(w http.ResponseWriter, r *http.Request) {
	s.kept.expire()
	s.goBack(w, r)
}
