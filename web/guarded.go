package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"holdfast/app/invite"
	"holdfast/internal/ident"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
	"holdfast/vault/visit"
	"holdfast/web/overview"
)

const (
	docketEvery = 30 * time.Second
	learnEvery  = 10 * time.Second
	lineEvery   = 3 * time.Second // while two people are on the telephone
)

// ward is a guarded vault as the pages use it: see overview.Guarded.
type ward interface {
	Look(context.Context) (overview.Docket, error)
	Do(ctx context.Context, act overview.Act, id string) (overview.Acted, error)
	SetMail(ctx context.Context, address, language string) error
	Mail(context.Context, visit.MailOrder) (visit.MailState, error)
}

// wardState is what the server knows of one guarded vault.
type wardState struct {
	ward
	docket     slot[overview.Docket]
	assistance slot[invite.Assistance]
}

// guarded is an entry of the guardian's store, with what is known of it.
type guarded struct {
	guardian.Guarded
	*wardState
	url string
}

func (s *Server) people() invite.Machine { return invite.Machine{Home: s.cfg.Home} }

// wards lists the guarded vaults, and has accepted invitations followed up. With an error it lists the others.
func (s *Server) wards() (all []guarded, damaged error) {
	s.learned.ask(s, question[[]invite.Learned]{every: learnEvery, work: func(ctx context.Context) ([]invite.Learned, error) {
		return s.people().Learn(ctx, false)
	}}, 0)
	stored, damaged := s.listWards()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range stored {
		if s.guarding[g.Vault] == nil {
			s.guarding[g.Vault] = &wardState{ward: s.openWard(g.Vault)}
		}
		all = append(all, guarded{g, s.guarding[g.Vault], s.root() + "/guard/" + url.PathEscape(g.Name)})
	}
	return all, damaged
}

// inWard gives a handler the guarded vault that the path names.
func (s *Server) inWard(h func(http.ResponseWriter, *http.Request, guarded)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		all, err := s.wards()
		at := slices.IndexFunc(all, func(g guarded) bool { return g.Name == r.PathValue("vault") })
		if at < 0 {
			s.refuse(w, r, http.StatusNotFound, say("no_such_vault"), err)
			return
		}
		h(w, r, all[at])
	}
}

// kind names a group of tasks in one vault.
func kind(what string, vault ident.CID) string { return what + " " + vault.String() }

// knownDocket is the last look at a guarded vault.
type knownDocket struct {
	answer[overview.Docket]
	Current bool
}

func (s *Server) docketOf(g guarded) knownDocket {
	a := g.docket.ask(s, question[overview.Docket]{every: docketEvery, work: g.Look}, 0)
	dated := a
	dated.At = a.Value.At // when the members have answered
	return knownDocket{a, dated.isCurrent(s.now())}
}

// wardPage is a page under one of a guarded vault's tabs.
func (s *Server) wardPage(g guarded, k knownDocket, tab string, body any) page {
	p := page{Template: tab, Title: say("guard_title", "vault", g.Name), Body: body, Place: g.url, Live: 2 * liveQuick}
	for _, t := range []struct {
		name, path string
		text       phrase
	}{{"docket", "/", say("requests")}, {"mail", "/mail", say("tab_mail")}, {"assist", "/recovery", say("tab_assist")}} {
		p.Tabs = append(p.Tabs, link{URL: g.url + t.path, Text: t.text, Current: t.name == tab})
	}
	p.Age = ageOf(k.Value.At, s.now(), k.Have, k.Current)
	p.Age.Busy, p.Age.CheckURL = k.Busy, g.url+"/check"
	return p
}

func (s *Server) checkWard(w http.ResponseWriter, r *http.Request, g guarded) {
	g.docket.expire()
	s.goBack(w, r)
}

type guardianView struct {
	Vaults  []wardRow
	Pending []invite.Accepted
	Trouble []string
	Outcome *taskView
}

type wardRow struct {
	Name, URL string
	Verdict   verdictView
}

// showGuardian lists the guarded vaults and the accepted invitations, and takes a new one.
func (s *Server) showGuardian(w http.ResponseWriter, r *http.Request) {
	all, damaged := s.wards()
	view := guardianView{Pending: s.people().Pending(), Outcome: s.latest("accept")}
	for _, err := range []error{damaged, s.learned.peek().Err} {
		if err != nil {
			view.Trouble = append(view.Trouble, causeOf(err))
		}
	}
	var looks []answer[overview.Docket]
	for _, g := range all {
		g.docket.renewFor(r)
		k := s.docketOf(g)
		looks = append(looks, k.answer)
		view.Vaults = append(view.Vaults, wardRow{g.Name, g.url + "/", k.verdict(g)})
	}
	title := say("side_guarded")
	if len(all) == 0 {
		title = say("welcome_guard")
	}
	s.render(w, r, page{Template: "guardian", Title: title, Body: view, Place: s.root() + "/guard", Live: liveQuick, Age: s.ageOfOldest(looks)})
}

// ageOfOldest is the age of the list of guarded vaults; nil if there are none.
func (s *Server) ageOfOldest(looks []answer[overview.Docket]) *ageView {
	if len(looks) == 0 {
		return nil
	}
	oldest := slices.MinFunc(looks, func(a, b answer[overview.Docket]) int { return a.At.Compare(b.At) })
	return oldest.age(s.root()+"/guard", s.now())
}

func (s *Server) expireWards() {
	all, _ := s.wards() // the page says why
	for _, g := range all {
		g.docket.expire()
	}
}

func (s *Server) acceptInvitation(w http.ResponseWriter, r *http.Request) {
	text := r.PostFormValue("line")
	s.act(w, r, taskKey{kind: "accept"}, say("accept_working"), func(ctx context.Context, _ *task) (concern, error) {
		e, err := invitation.Open([]byte(text))
		if err == nil {
			_, err = s.people().Accept(ctx, e, "")
		}
		return concern{}, err
	})
}
