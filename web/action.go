package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
)

// action is one thing that an owner can do: a form, a preview, the kit, and a task with its result. Its texts
// are do_NAME, do_NAME_about and do_NAME_go.
type action struct {
	Name     string
	Tab      string // of the vault, under which it is shown; empty for an action of the machine
	Template string // may redefine the blocks "fields" and "report" of the template "action"
	Kit      bool   // Do needs it

	// Form is called for every request, and must not wait for the network. It may be nil.
	Form func(*order) form
	// Preview changes nothing, and may be nil. Do gets exactly the values that were previewed.
	// After an error or a report with a bad tone, the same step is offered again.
	Preview, Do func(context.Context, *order) (report, error)
}

// report is a preview or a result.
type report struct {
	concern
	Points []phrase
	Lines  []copyLine
	Kit    bool // of a preview: Do needs the kit
	Final  bool // of a preview: there is nothing to confirm
	Body   any  // for the action's own template

	Result verdictView // the concern as it is judged; set when it is shown
}

// copyLine is a text to copy, such as an invitation.
type copyLine struct {
	Label phrase
	Text  string
}

func refuse(text phrase) (report, error) { return report{concern: refusal(text)}, nil }

func refuseField(key string, reason phrase) (report, error) {
	return report{concern: refusedField(key, reason)}, nil
}

func succeed(text, next phrase) (report, error) {
	return report{concern: concern{Tone: sound, Text: text, Next: next}}, nil
}

// attempt is how far one use of an action has come. It never holds the kit.
type attempt struct {
	address string // with the random value "run", so that only the page that has begun it shows it
	values  url.Values
	preview *report
	token   string // names the preview; a confirmation of another one does nothing
	result  *report
	worked  bool // the action's last task belongs to it
	unseen  bool // no page has shown the end of that task
}

// actionView is the view model of the template "action".
type actionView struct {
	Title, About, Go phrase
	Form             *form   // nil after the first step
	Report           *report // nil before the second
	Kit, Done        bool
	Token, Back      string
	Outcome          *taskView // of a step that is running or has failed
}

func textOf(name, part string) phrase { return say("do_" + strings.ReplaceAll(name, "-", "_") + part) }

// actionURL takes names that alternate with values.
func actionURL(base, name string, pairs []string) string {
	query := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		query.Add(pairs[i], pairs[i+1])
	}
	return strings.TrimSuffix(base+"/do/"+name+"?"+query.Encode(), "?")
}

func (s *Server) doURL(name string, pairs ...string) string { return actionURL(s.root(), name, pairs) }

func (v *vaultState) doURL(name string, pairs ...string) string { return actionURL(v.url, name, pairs) }

func (s *Server) button(name string, pairs ...string) link {
	return link{URL: s.doURL(name, pairs...), Text: textOf(name, "")}
}

func (v *vaultState) button(name string, pairs ...string) link {
	return link{URL: v.doURL(name, pairs...), Text: textOf(name, "")}
}

// serveAction adds the routes of an action. Like all others, they stand behind guard.
func (s *Server) serveAction(handle func(method, path string, h http.HandlerFunc), a action) {
	for method, serve := range map[string]func(http.ResponseWriter, *http.Request, *order){"GET": a.show, "POST": a.post} {
		h := func(w http.ResponseWriter, r *http.Request, v *vaultState) {
			serve(w, r, &order{Server: s, Vault: v, Values: r.URL.Query(), Language: s.voiceFor(r).Tag})
		}
		if a.Tab != "" {
			handle(method, "/vault/{vault}/do/"+a.Name, s.inVault(h))
		} else {
			handle(method, "/do/"+a.Name, func(w http.ResponseWriter, r *http.Request) { h(w, r, nil) })
		}
	}
}

func (a action) key(o *order) taskKey { return taskKey{"do " + a.Name, o.vaultName()} }

// addressOf is the same for all requests of one page.
func addressOf(r *http.Request) string { return r.URL.EscapedPath() + "?" + r.URL.Query().Encode() }

// attemptAt returns the attempt that a page has begun, or else an empty one, and the last task of the action.
func (s *Server) attemptAt(key taskKey, r *http.Request) (attempt, *taskView) {
	last := s.task(key) // first, since a task notes its report before it ends
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.attempts[key]
	if at.address != addressOf(r) {
		return attempt{address: addressOf(r)}, last
	}
	if last != nil && !last.Running {
		at.unseen = false
		s.attempts[key] = at
	}
	return at, last
}

func (s *Server) keepAttempt(key taskKey, at attempt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempts[key] = at
}

// entrance returns the address of a new attempt, or that of one with the same query whose end has not been seen.
func (s *Server) entrance(key taskKey, r *http.Request) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	query := r.URL.Query()
	if at := s.attempts[key]; at.unseen {
		_, text, _ := strings.Cut(at.address, "?")
		earlier, _ := url.ParseQuery(text) // addressOf has encoded it
		if earlier.Del("run"); earlier.Encode() == query.Encode() {
			return at.address
		}
	}
	query.Set("run", strings.ToLower(rand.Text()[:10]))
	return r.URL.EscapedPath() + "?" + query.Encode()
}

func (a action) show(w http.ResponseWriter, r *http.Request, o *order) {
	if !o.Values.Has("run") {
		http.Redirect(w, r, o.entrance(a.key(o), r), http.StatusSeeOther)
		return
	}
	at, last := o.attemptAt(a.key(o), r)
	view := actionView{Title: textOf(a.Name, ""), About: textOf(a.Name, "_about"), Go: textOf(a.Name, "_go"), Back: o.root() + "/"}
	if last != nil && (at.worked || last.Running) {
		view.Outcome = last
	}
	switch {
	case at.result != nil:
		view.Report, view.Done = at.result, true
	case at.preview != nil:
		view.Report, view.Token, view.Kit = at.preview, at.token, a.Kit || at.preview.Kit
	default:
		if at.values != nil {
			o.Values = at.values
		}
		view.Form = new(a.formOf(o).filled(o.Values, at.values != nil))
		if view.Kit = a.Kit && a.Preview == nil && view.Form.Obstacle.Tone == ""; a.Preview != nil {
			view.Go = say("continue")
		}
	}
	o.render(w, r, a.page(o, view.judged()))
}

// judged gives a report the outcome of the step that has made it. A preview is never green, since nothing is done yet.
func (view actionView) judged() actionView {
	if view.Report == nil {
		return view
	}
	o := outcome{isUnconfirmed: true}
	if step := view.Outcome; step != nil && !step.Running && step.claim.Tone == "" {
		o, view.Outcome = step.outcome, nil
	}
	if !view.Done {
		o.present, o.isUnconfirmed = nil, true
	}
	judged := *view.Report
	o.claim = judged.concern
	judged.Result = judge(o)
	view.Report = &judged
	return view
}

func (a action) page(o *order, view actionView) page {
	p := page{Template: cmp.Or(a.Template, "action"), Title: say("side_machine")}
	switch {
	case o.Vault != nil:
		p, view.Back = vaultPage(o.Vault, a.Tab, p.Template, nil), o.Vault.tabURL(a.Tab)
	case o.hasNode():
		p.Place, view.Back = o.root()+"/node", o.root()+"/node"
	}
	p.Body, p.Live = view, liveQuick
	return p
}

func (a action) formOf(o *order) form {
	if a.Form == nil {
		return form{}
	}
	return a.Form(o)
}

// post takes one step. It does nothing while a task of the action is running, or once the attempt has a result.
func (a action) post(w http.ResponseWriter, r *http.Request, o *order) {
	defer http.Redirect(w, r, addressOf(r), http.StatusSeeOther)
	if !o.Values.Has("run") { // no page has this address, so none could show the attempt
		return
	}
	o.posting.Lock()
	defer o.posting.Unlock()
	at, last := o.attemptAt(a.key(o), r)
	if r.ParseForm() != nil || at.result != nil || last != nil && last.Running {
		return
	}
	kit, step := kitOf(r.PostForm), r.PostForm.Get("step")
	switch confirms := r.PostForm.Has("token"); {
	case confirms && (at.preview == nil || r.PostForm.Get("token") != at.token):
	case confirms && step == "edit":
		o.keepAttempt(a.key(o), attempt{address: at.address, values: at.values})
	case confirms:
		o.Values, o.Previewed = at.values, *at.preview
		a.begin(o, at, kit)
	default:
		o.take(r.PostForm)
		if at = (attempt{address: at.address, values: o.Values}); step == "edit" || r.PostForm.Has("edit") {
			o.keepAttempt(a.key(o), at)
		} else {
			a.begin(o, at, kit)
		}
	}
}

// begin starts the next step of an attempt as a task.
func (a action) begin(o *order, at attempt, kit givenKit) {
	at.worked, at.unseen = true, true
	o.keepAttempt(a.key(o), at)
	previews, title := a.Preview != nil && at.preview == nil, say("do_working")
	if previews {
		title = say("do_previewing")
	}
	o.begin(a.key(o), &task{view: taskView{Title: title}, vault: o.Vault}, func(ctx context.Context, t *task) (concern, error) {
		o.task = t
		got, err := a.step(ctx, o, at.preview != nil, kit)
		if err != nil || got.Tone == bad {
			return got.concern, err
		}
		if previews {
			at.preview, at.token = &got, rand.Text()
		} else {
			at.result = &got
		}
		o.keepAttempt(a.key(o), at)
		return concern{}, nil
	})
}

func (a action) step(ctx context.Context, o *order, confirmed bool, kit givenKit) (report, error) {
	f := a.formOf(o)
	o.task.fields = f.typedIn(o.Values)
	if !confirmed {
		if fault := f.check(o.Values); fault.Key != "" {
			return refuse(fault)
		}
		if a.Preview != nil {
			return a.Preview(ctx, o)
		}
	}
	if o.Previewed.Final {
		return o.Previewed, nil
	}
	if a.Kit || o.Previewed.Kit {
		var fault phrase
		if o.kit, fault = kit.read(); fault.Key != "" {
			return refuse(fault)
		}
	}
	if o.Vault != nil {
		defer o.Vault.changed()
	}
	return a.Do(ctx, o)
}
