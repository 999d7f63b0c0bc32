package web

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"holdfast/p2p/mailrpc"
	"holdfast/vault/visit"
)

type mailView struct {
	Docket    knownDocket
	Verdict   verdictView
	Address   string
	Operators []mailRow
	Codes     bool // some are on their way
	Outcome   *taskView
}

type mailRow struct {
	Name string
	Mark mark
}

func (s *Server) showMail(w http.ResponseWriter, r *http.Request, g guarded) {
	k := s.docketOf(g)
	m := k.Value.Mail
	view := mailView{Docket: k, Address: m.Address.To, Codes: len(m.Names(mailrpc.StateCode)) > 0, Outcome: s.latest(kind("mail", g.Vault))}
	var told concern
	switch confirmed := len(m.Names(mailrpc.StateOn)); {
	case view.Address == "":
		told = concern{Tone: watch, Text: say("mail_untold"), Next: say("mail_about")}
	case confirmed > 0:
		told = concern{Tone: sound, Text: say("mail_told", "n", confirmed, "address", view.Address), Next: say("mail_told_next")}
	case view.Codes:
		told = concern{Tone: watch, Text: say("mail_unconfirmed", "address", view.Address), Next: say("mail_unconfirmed_next")}
	default:
		told = concern{Tone: bad, Text: say("mail_no_sender"), Next: say("mail_no_sender_next")}
	}
	view.Verdict = judge(outcome{claim: told}.beside(k.verdict(g)))
	for _, one := range m.Members {
		view.Operators = append(view.Operators, mailRow{one.Name, mailMark(one)})
	}
	slices.SortStableFunc(view.Operators, func(a, b mailRow) int { return strings.Compare(a.Name, b.Name) })
	s.render(w, r, s.wardPage(g, k, "mail", view))
}

func mailMark(m visit.MemberMail) mark {
	known, ok := map[mailrpc.State]mark{
		mailrpc.StateOn: {sound, say("mail_on")}, mailrpc.StateCode: {watch, say("mail_code_sent")}, mailrpc.StateLimited: {watch, say("mail_later")},
		mailrpc.StateFailing: {bad, say("mail_failing")}, mailrpc.StateSilent: {still, say("operator_silent")},
	}[m.State]
	if !ok {
		return mark{still, say("mail_off")}
	}
	return known
}

// setMail takes a new address, or removes the address if it is empty.
func (s *Server) setMail(w http.ResponseWriter, r *http.Request, g guarded) {
	address, tag := strings.TrimSpace(r.PostFormValue("address")), s.voiceFor(r).Tag
	s.act(w, r, taskKey{kind("mail", g.Vault), "address"}, say("act_working"), func(ctx context.Context, _ *task) (concern, error) {
		defer g.docket.expire()
		return concern{}, g.SetMail(ctx, address, tag)
	})
}

func (s *Server) confirmMail(w http.ResponseWriter, r *http.Request, g guarded) {
	text, order := r.PostFormValue("codes"), visit.MailOrder{Again: r.PostFormValue("again") != ""}
	s.act(w, r, taskKey{kind("mail", g.Vault), "codes"}, say("act_working"), func(ctx context.Context, _ *task) (_ concern, err error) {
		defer g.docket.expire()
		if !order.Again {
			if order.Codes, err = mailrpc.ParseCodes(text); err != nil {
				return concern{}, err
			}
		}
		state, err := g.Mail(ctx, order)
		if err == nil && !order.Again && len(state.Accepted) == 0 {
			return refusal(say("error_code")), nil
		}
		return concern{}, err
	})
}
