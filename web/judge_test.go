//go:build slow

package web

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/dev/effort"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/placement/margin"
	"holdfast/web/overview"
)

// Green is a class in the style sheet. Code that cannot name that class cannot draw anything in it.
func TestOnlyTheJudgeNamesGreen(t *testing.T) {
	var namers []string
	sources, _ := filepath.Glob("*.go") // fails only for a bad pattern
	for _, name := range slices.DeleteFunc(sources, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			if function, ok := d.(*ast.FuncDecl); ok && namesGreen(d) {
				namers = append(namers, function.Name.Name)
			} else if namesGreen(d) {
				namers = append(namers, name)
			}
		}
	}
	for _, pattern := range []string{"pages/*.html", "pages/frame/*.html"} {
		templates, _ := fs.Glob(files, pattern) // fails only for a bad pattern
		for _, name := range templates {
			if text, err := files.ReadFile(name); err != nil || greenClass.Match(text) {
				namers = append(namers, name)
			}
		}
	}
	if !slices.Equal(namers, []string{"judge"}) {
		t.Errorf("green is named by %q", namers)
	}
}

var greenClass = regexp.MustCompile(`\bgood\b`)

func namesGreen(d ast.Decl) bool {
	for n := range ast.Preorder(d) {
		if literal, ok := n.(*ast.BasicLit); ok && greenClass.MatchString(literal.Value) {
			return true
		}
	}
	return false
}

// screens returns the address of each page that the server has, with what any of them needs in its query.
func (m *machine) screens(f *fake) (all []string) {
	m.eachRoute(func(method, path string, _ http.HandlerFunc) {
		name := "shop"
		if strings.HasPrefix(path, "/guard/") {
			name = "Shop"
		}
		path = strings.NewReplacer("{vault}", name, "{$}", "").Replace(path[1:])
		if method == http.MethodGet && !strings.Contains(path, "{") {
			all = append(all, path+f.in("/shop")+"&run=1&job=nightly&bucket=photos&lose=keybakery")
		}
	})
	return all
}

// troubleOf is a vault in the state of a flaw, and whether holdfast status --exit-code fails for it.
func troubleOf(found health.Facts) (_ *fake, fails bool) {
	f := healthy()
	f.facts.Verdict, f.facts.OnlyHere.Kit = found.Verdict(), found.KitHere
	f.facts.Concerns = slices.DeleteFunc(found.Concerns(), func(c overview.Concern) bool { return slices.Contains(health.JobKinds(), c.Kind) })
	if found.Unchecked != nil {
		f.facts.Unseen = []health.Part{health.PartDrills}
	}
	return f, len(health.ExitCode.Select(f.facts.Concerns)) > 0
}

// The table is that of package health, which has a state for each kind of concern. The page reads jobs by itself.
func TestNoScreenIsGreenWhereStatusFails(t *testing.T) {
	effort.Slow(t)
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).withStored().standIn("")
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n")
	m.serve().ask("POST", m.url+"vault/shop/jobs", url.Values{"job": {"nightly"}})
	m.until("vault/shop/snapshots", "nightly")
	m.ask("POST", m.url+"vault/shop/restore"+f.in("/"), url.Values{"target": {filepath.Join(t.TempDir(), "new")}})
	for _, page := range []string{"", "jobs", "restore"} {
		m.until("vault/shop/"+page, "concern good")
	}

	pages := append(m.screens(f), "vault/shop/restore")
	for _, flaw := range healthtest.Flaws() {
		troubled, fails := troubleOf(flaw.Facts())
		headline := m.become(f, troubled.facts)
		if fails && !headline.Tone.IsAlarm() {
			t.Errorf("%s: status fails, and the headline is %+v", flaw.Kind, headline.concern)
		}
		for _, page := range pages {
			if _, body := m.ask("GET", m.url+page, nil); fails && isGreen(body) {
				t.Errorf("%s: status fails, and %s is green:\n%s", flaw.Kind, page, body)
			}
		}
	}
}

// become gives the vault shop other facts, and returns its headline once the server has them.
func (m *machine) become(f *fake, facts overview.Facts) verdictView {
	f.changed.Store(&facts)
	v := m.vault("shop")
	v.facts.expire()
	for isOutdated := true; isOutdated; {
		isOutdated = v.facts.ask(m.Server, question[overview.Facts]{every: checkEvery, work: v.Gather}, time.Minute).Outdated
	}
	return m.verdictOf(v, m.know(v))
}

func TestNoScreenIsGreenForATroubledNodeOrGuardedVault(t *testing.T) {
	effort.Slow(t)
	stopped := quiet()
	stopped.d.Margin = margin.Report{Level: margin.Whole, Mend: margin.Await}
	silent := &backupwatch.Report{Participants: []backupwatch.Participant{{Label: "cafe", State: backupwatch.Silent}}}
	unread := newMachine(t, nil).withNode(node.Status{}, nil)
	unread.askNetwork = func(context.Context) (participantsView, error) { return participantsView{}, errDead }
	for headline, m := range map[string]*machine{
		"have stopped.":         guarding(t, stopped),
		"request is waiting":    guarding(t, quiet(deleteAll())),
		"stopped backing up":    newMachine(t, nil).withNode(node.Status{Backups: silent}, nil),
		"the disk fails":        newMachine(t, nil).withNode(node.Status{Alerts: []node.Alert{{Severity: node.Critical, Text: "the disk fails"}}}, nil),
		"cannot be listed now.": unread,
	} {
		_, top, _ := strings.Cut(m.serve().until("", headline), `class="lead"`)
		if top, _, _ = strings.Cut(top, "</p>"); !strings.Contains(top, headline) {
			t.Errorf("the page begins with %s, and not with %q", top, headline)
		}
		for _, page := range m.screens(healthy()) {
			if _, body := m.ask("GET", m.url+page, nil); greenClass.MatchString(strings.Join(classes.FindAllString(body, -1), " ")) {
				t.Errorf("%s: %s is green:\n%s", headline, page, body)
			}
		}
	}
}

var classes = regexp.MustCompile(`class="[^"]*"`)

// successes are what the commands of the actions print when they succeed.
var successes = prints(changed, someAddress, somePlan, someMove,
	`{"message_type":"move","switched":true}`, `{"message_type":"network_invitation"}`, `{"message_type":"config_change"}`,
	`{"message_type":"setup","name":"shop","complete":true}`, `{"message_type":"s3_service"}`, `{"message_type":"s3_key_added"}`,
	`{"message_type":"bucket_rewind","complete":true,"existed":true,"back":{"objects":1}}`)

// Each action does its own work, with a form that the test fills in from its fields.
func TestNoActionIsGreenInATroubledState(t *testing.T) {
	effort.Slow(t)
	ends := func(code string) string {
		return prints(`{"message_type":"exit_error","message":"it has failed","error":{"code":"`+code+`"}}`) + "exit 1"
	}
	for name, state := range map[string]struct {
		vault   *fake
		command string
	}{
		"all is well": {healthy(), ""}, "an alarm": {eventful(), ""}, "a warning": {healthy(), prints(someWarning)},
		"attention": {healthy(), ends("E_ATTENTION")}, "no network": {healthy(), ends("E_NETWORK")}, "a crash": {healthy(), "exit 137"},
	} {
		m := newMachine(t, []string{"shop"}, state.vault).withNode(node.Status{}, nil).standIn(successes + state.command)
		m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n")
		m.serve().until("vault/shop/", "bakery")
		var green []string
		for _, a := range m.actions {
			body, hasRun := m.perform(a)
			meetsTrouble := hasRun || state.command == ""
			if isGreen(body) && meetsTrouble {
				green = append(green, a.Name)
			}
		}
		if name == "all is well" && len(green) < len(m.actions)/2 {
			t.Errorf("the test reaches the success of too few actions: %q", green)
		}
		if name != "all is well" && len(green) > 0 {
			t.Errorf("with %s, these are green: %q", name, green)
		}
	}
}

// perform takes an action to its end. It returns the last page, and whether the last step has run a command.
func (m *machine) perform(a action) (body string, hasRun bool) {
	page, o := "do/"+a.Name+"?run=1&job=nightly", &order{Server: m.Server, Values: url.Values{"job": {"nightly"}}}
	if a.Tab != "" {
		page, o.Vault = "vault/shop/"+page, m.vault("shop")
	}
	values := url.Values{"kit": {someWords}}
	for _, in := range a.formOf(o).Fields {
		values.Set(in.Name, m.answerTo(in))
	}
	for range 2 {
		_ = os.Remove(m.cfg.Program + ".args") // it is absent if no command has run
		body = m.step(page, values, `id="act"`)
		if !strings.Contains(body, `id="confirm"`) {
			break
		}
		values = confirmation(body)
	}
	for slices.ContainsFunc(m.subjects(), func(one subject) bool { return one.headline.isUnconfirmed }) {
		m.until(page, `id="act"`)
	}
	_, absent := os.Stat(m.cfg.Program + ".args")
	return m.until(page, `id="act"`), absent == nil
}

func (m *machine) answerTo(in input) string {
	switch {
	case len(in.Options) > 0:
		return in.Options[0].Value
	case in.Optional:
		return in.Value
	case in.Kind == inputNumber:
		return "5"
	}
	return m.t.TempDir()
}
