package web

import (
	"context"
	"net/http"

	"holdfast/app/invite"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
)

type assistView struct {
	Vault, URL string
	Open       bool // she has made a line
	Line       answer[invite.Assistance]
	Given      verdictView // is shown once her share is sent
	Outcome    *taskView
}

func (s *Server) assist(ctx context.Context, g guarded, again bool) (invite.Assistance, error) {
	keyFile, err := guardian.StoreIn(s.cfg.Home.Dir).KeyFor(g.Vault)
	if err != nil {
		return invite.Assistance{}, err
	}
	return s.people().Assist(ctx, g.Guarded, keyFile, again)
}

// showAssist is the guardian's part of a recovery. Looking at it makes no line.
func (s *Server) showAssist(w http.ResponseWriter, r *http.Request, g guarded) {
	view := assistView{Vault: g.Name, URL: g.url + "/recovery", Outcome: s.latest(kind("assist", g.Vault))}
	made := s.task(taskKey{kind("assist", g.Vault), "line"})
	if view.Open = s.people().Assisting(g.Vault) && (made == nil || !made.Running); view.Open {
		var key string // a new line drops what is known of the old one
		if made != nil {
			key = made.Started.String()
		}
		view.Line = g.assistance.ask(s, question[invite.Assistance]{key, lineEvery, func(ctx context.Context) (invite.Assistance, error) {
			if !s.people().Assisting(g.Vault) {
				return invite.Assistance{}, invitation.ErrExpired
			}
			return s.assist(ctx, g, false)
		}}, patience)
	}
	k := s.docketOf(g)
	given := concern{Tone: sound, Text: say("assist_given"), Next: say("assist_given_next", "need", view.Line.Value.Needed)}
	view.Given = judge(outcome{claim: given}.beside(k.verdict(g)))
	p := s.wardPage(g, k, "assist", view)
	p.Age = nil
	s.render(w, r, p)
}

func (s *Server) beginAssist(w http.ResponseWriter, r *http.Request, g guarded) {
	s.act(w, r, taskKey{kind("assist", g.Vault), "line"}, say("act_working"), func(ctx context.Context, _ *task) (concern, error) {
		_, err := s.assist(ctx, g, true)
		return concern{}, err
	})
}

// giveShare seals her share to the person with the words that she was shown, or has typed.
func (s *Server) giveShare(w http.ResponseWriter, r *http.Request, g guarded) {
	words, sure := invite.Words(r.PostFormValue("words")), r.PostFormValue("sure") != ""
	s.act(w, r, taskKey{kind("assist", g.Vault), "share"}, say("act_working"), func(ctx context.Context, _ *task) (concern, error) {
		if !sure {
			return refusal(say("assist_unsure")), nil
		}
		defer g.assistance.expire()
		_, err := s.people().Give(ctx, g.Vault, words)
		return concern{}, err
	})
}
