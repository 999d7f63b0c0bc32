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
	o := outcome{claim: concern{Tone: sound, Text: say("kept_well"), Next: say("kept_well_next")}}
	switch {
	case a.Err != nil:
		o.claim, o.word = concern{Tone: bad, Text: say("kept_unread")}, say("mark_unknown")
	case !a.isCurrent(s.now()):
		o.claim, o.isUnconfirmed = concern{Tone: still, Text: say("checking")}, true
	case len(a.Value.Holdings) == 0:
		o.claim = concern{Tone: still, Text: say("kept_none")}
	default:
		for _, c := range a.Value.Concerns() { // the worst comes first
			o.present = append(o.present, rowOf(nil, c))
		}
		for _, h := range a.Value.Holdings {
			view.Copies = append(view.Copies, keptCopy{h, webpage.Part(h.Counted(), h.Offer), []link{s.button("keep-line", "name", h.Label())}})
		}
	}
	view.verdictView = judge(o)
	view.Cause = causeOf(a.Err)
	return view
}

func (s *Server) showKept(w http.ResponseWriter, r *http.Request) {
	s.kept.renewFor(r)
	view := s.keptView(patience)
	s.render(w, r, page{Template: "kept", Title: say("kept_title"), Body: view, Place: s.root() + "/kept", Live: 2 * liveQuick, Age: view.age})
}
