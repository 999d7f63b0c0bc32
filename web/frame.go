package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"holdfast/internal/language"
	"holdfast/internal/visible"
	"holdfast/internal/webpage"
)

// How often a page asks for itself again.
const (
	liveSlow  = 5 * time.Second
	liveQuick = 700 * time.Millisecond
)

// tone is the colour of a state. Words say the state too. Green is none of these: only judge gives it.
type tone string

const (
	// sound says that one screen or action has found nothing wrong. It is drawn in grey.
	sound tone = "sound"

	watch tone = "watch"
	bad   tone = "bad"
	still tone = "still"
	// partly is for sound data that would not survive the loss of this machine.
	partly tone = "partly"
)

// IsAlarm reports whether the state needs a person.
func (t tone) IsAlarm() bool { return t == watch || t == bad }

// mark is a state in a word or two.
type mark struct {
	Tone tone
	Word phrase
}

// page is what a handler gives to render.
type page struct {
	Template string // pages/TEMPLATE.html, which defines "view"
	Title    phrase
	Body     any           // the template's view model
	Live     time.Duration // how often parts with data-live and an id are renewed; 0 for never
	Status   int           // 0 is 200

	Place string // the URL of its entry in the side bar
	Tabs  []link
	Age   *ageView // nil if the page shows no facts that can grow old
	Reads string   // the vault whose snapshots it shows; empty for none
}

type link struct {
	URL     string
	Text    phrase
	Current bool
	Mark    mark
}

type linkGroup struct {
	Title phrase
	Links []link
}

// frame is the view model of pages/frame/layout.html.
type frame struct {
	page
	Language  language.File
	Languages []language.File
	Side      []linkGroup
	Warnings  []concern // about all that the page shows
}

// render sends a whole page, or an error. Foreign text in it can neither turn nor hide what stands around it.
func (s *Server) render(w http.ResponseWriter, r *http.Request, p page) {
	v := s.voiceFor(r)
	if s.isAboutOwnDisks(r) {
		v = v.alone
	}
	f := frame{page: p, Language: v.File, Side: s.sideBar(p), Warnings: s.elsewhere(r, p.Reads)}
	for _, tag := range language.Tags(files) {
		f.Languages = append(f.Languages, s.voices[tag].File)
	}
	var b bytes.Buffer
	if err := v.pages[p.Template].ExecuteTemplate(&b, "layout", f); err != nil {
		http.Error(w, "the page cannot be rendered: "+visible.Text(err.Error()), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(max(p.Status, http.StatusOK))
	_, _ = w.Write(visible.Page(b.Bytes()))
}

// vaultPage begins a page under one of a vault's tabs.
func vaultPage(v *vaultState, tab, template string, body any) page {
	p := page{Template: template, Title: say("as_is", "text", v.name), Body: body, Place: v.url}
	if tab == "snapshots" {
		p.Reads = v.name
	}
	for _, name := range []string{"overview", "snapshots", "jobs", "buckets", "deletions", "people"} {
		p.Tabs = append(p.Tabs, link{URL: v.tabURL(name), Text: say("tab_" + name), Current: name == tab})
	}
	return p
}

func (v *vaultState) tabURL(tab string) string {
	return v.url + "/" + strings.TrimPrefix(tab, "overview")
}

// ageView says how old the facts on a page are.
type ageView struct {
	Text     phrase
	Old      bool
	Busy     bool
	CheckURL string
}

// factsPage is a vaultPage that shows facts, and keeps them up to date.
func (s *Server) factsPage(v *vaultState, k knowledge, tab string, body any) page {
	p := vaultPage(v, tab, tab, body)
	p.Live, p.Age = liveQuick*2, ageOf(k.At, s.now(), k.Have, k.Current)
	p.Age.Busy, p.Age.CheckURL = k.Busy, v.url+"/check"
	return p
}

// age says how old an answer is. Its button posts to PLACE/check.
func (a answer[T]) age(place string, now time.Time) *ageView {
	view := ageOf(a.At, now, a.Have, a.isCurrent(now))
	view.Busy, view.CheckURL = a.Busy, place+"/check"
	return view
}

func ageOf(at, now time.Time, have, current bool) *ageView {
	switch {
	case current && now.Sub(at) >= freshFor:
		return &ageView{Text: say("age_current", "ago", say("ago", "span", now.Sub(at)))}
	case current:
		return &ageView{Text: say("age_current", "ago", ago(at, now))}
	case have:
		return &ageView{Text: say("age_old", "time", at), Old: true}
	}
	return &ageView{Text: say("age_none"), Old: true}
}

// notice is the view model of a page that has only one thing to say.
type notice struct {
	Text, Next phrase
	Cause      string // in English
	Busy       bool
}

func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, text phrase, err error) {
	s.render(w, r, page{Template: "notice", Title: say("failed"), Body: notice{Text: text, Cause: causeOf(err)}, Status: status})
}

// checking returns the handler of a button that has some facts found again.
func (s *Server) checking(expire func()) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		expire()
		s.goBack(w, r)
	}
}

// goBack ends an action on the page that it came from.
func (s *Server) goBack(w http.ResponseWriter, r *http.Request) {
	to := s.root() + "/"
	if from, err := url.Parse(r.Referer()); err == nil && strings.HasPrefix(from.Path, to) {
		to = from.RequestURI()
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func serveAsset(w http.ResponseWriter, r *http.Request) {
	name := "assets/" + r.PathValue("name")
	if _, err := fs.Stat(files, name); err != nil {
		webpage.Asset(w, r)
		return
	}
	http.ServeFileFS(w, r, files, name)
}
