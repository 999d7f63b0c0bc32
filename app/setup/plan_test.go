//go:build slow

package setup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// planOnEmptyMachine returns a plan to back up the empty folder shop.
func planOnEmptyMachine(t *testing.T, r Request) *Plan {
	t.Helper()
	home, shop := t.TempDir(), filepath.Join(t.TempDir(), "shop")
	if err := os.Mkdir(shop, 0o700); err != nil {
		t.Fatal(err)
	}
	draft, err := jobs.OpenDraft(filepath.Join(home, jobs.FileName))
	if err != nil {
		t.Fatal(err)
	}
	return &Plan{Request: r, Home: local.Home{Dir: home}, Now: time.Now, Draft: draft, Sources: Sources{Paths: []string{shop}}}
}

func reasonOf(err error) Reason {
	r, _ := errors.AsType[Refusal](err)
	return r.Reason
}

func TestPlanFindsTheVaultAndMakesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		request Request
		ref     string
		words   *local.Kit
		start   Start
		vault   string
		empty   Reason // of CheckRestored
	}{
		"named after the path":   {start: StartNew, vault: "shop"},
		"named by --vault":       {ref: "till", start: StartNew, vault: "till"},
		"--name comes first":     {request: Request{Name: "books"}, ref: "till", start: StartNew, vault: "books"},
		"named by the kit":       {words: &local.Kit{Name: "old"}, start: StartKit, vault: "old", empty: NotRestored},
		"--name overrules a kit": {request: Request{Name: "books"}, words: &local.Kit{Name: "old"}, start: StartKit, vault: "books", empty: NotRestored},
		"nothing to start over":  {request: Request{StartOver: true}, start: StartNew, vault: "shop"},
	} {
		p := planOnEmptyMachine(t, c.request)
		p.Words = c.words
		if err := p.FindVault(t.Context(), Selection{Flag: c.ref, Ref: c.ref}, local.Options{}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if p.Start != c.start || p.Name != c.vault || !p.NeedsJob() {
			t.Errorf("%s: start %s, vault %s, needs a job: %t", name, p.Start, p.Name, p.NeedsJob())
		}
		if want := filepath.Join(KitDir(p.Home), c.vault+"-kit.txt"); p.KitFile != want {
			t.Errorf("%s: the kit goes to %s, want %s", name, p.KitFile, want)
		}
		if err := p.CheckRestored(); reasonOf(err) != c.empty {
			t.Errorf("%s: an empty folder gives %v", name, err)
		}
		if made, _ := os.ReadDir(p.Home.Dir); len(made) > 0 {
			t.Errorf("%s: planning has made %v", name, made)
		}
	}
	p := planOnEmptyMachine(t, Request{Name: "../up"})
	if err := p.FindVault(t.Context(), Selection{}, local.Options{}); reasonOf(err) != BadName {
		t.Errorf("a path as the name gives %v", err)
	}
}

func TestPlanAsksOnlyWhatIsOpen(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Plan)
		want   []Question
	}{
		"a network":         {func(*Plan) {}, []Question{AskOperators, AskGuardians, AskKit, AskSchedule, AskNotify, AskTimes}},
		"a store":           {func(p *Plan) { p.Own.Store = "store" }, []Question{AskNotify, AskTimes}},
		"a vault":           {func(p *Plan) { p.Start = StartExisting }, []Question{AskSchedule, AskNotify}},
		"a vault and a job": {func(p *Plan) { p.Start, p.Unlisted = StartExisting, Sources{} }, nil},
		"all but one time": {func(p *Plan) {
			p.Request = Request{Operators: []string{"bakery"}, NoGuardians: true, NoSchedule: true, NoNotify: true}
			p.Given = Given{KitFile: true, Times: [waitingTimes]bool{Retention: true, Cooling: true, Trash: true}}
		}, []Question{AskTimes}},
		"all flags": {func(p *Plan) {
			p.Request = Request{Operators: []string{"bakery"}, Guardians: []string{"anna"}, Tell: notify.Config{Exec: "true"}}
			p.Given = Given{KitFile: true, Schedule: true, Times: [waitingTimes]bool{true, true, true, true}}
		}, nil},
	} {
		p := planOnEmptyMachine(t, Request{})
		p.Start, p.Unlisted = StartNew, p.Sources
		c.change(p)
		if got := p.Questions(); !slices.Equal(got, c.want) {
			t.Errorf("%s: asks %v, want %v", name, got, c.want)
		}
	}
}

func joinedNames(all []Operator) string {
	var names []string
	for _, op := range all {
		names = append(names, op.Name)
	}
	return strings.Join(names, " ")
}

func TestPlanChoosesOperators(t *testing.T) {
	offer := Offer{Closed: true}
	for i, name := range []string{"bakery", "books", "cafe", "florist", "full", "leaving"} {
		offer.Operators = append(offer.Operators, Operator{Key: ident.PublicKey{byte(i + 1)}, Name: name})
	}
	offer.Operators[4].Obstacle, offer.Operators[5].Obstacle = holders.NoSpace, holders.Draining
	for _, c := range []struct {
		named  string
		few    bool
		chosen string
		why    Reason
	}{
		{"", false, "bakery books cafe florist", 0},
		{"bakery books cafe", false, "bakery books cafe", FewOperators},
		{"bakery books", true, "bakery books", 0},
		{"bakery", true, "bakery", TooFewOperators},
		{"bakery books cafe florist full", true, "bakery books cafe florist", OperatorAway},
		{"stranger", false, "", UnknownOperator},
	} {
		p := Plan{Request: Request{Operators: strings.Fields(c.named), AllowFew: c.few}, Offer: offer}
		err := p.ChooseOperators()
		if err == nil {
			err = p.CheckEnough()
		}
		if got := joinedNames(p.Chosen); got != c.chosen || reasonOf(err) != c.why {
			t.Errorf("%q chooses %q: %v", c.named, got, err)
		}
		if got := joinedNames(p.Missed(p.Chosen)); got != "full" {
			t.Errorf("%q misses %q", c.named, got)
		}
	}
}

func TestPlanGivesTheVaultItsTimes(t *testing.T) {
	const day = 24 * 60 * 60
	for name, c := range map[string]struct {
		expiry string
		churn  bool
		want   ledger.Expiry
	}{
		"routine":             {"90d", false, ledger.Expiry{After: 90 * day, Newer: 7}},
		"never":               {"0", false, ledger.Expiry{}},
		"churn":               {"2h", true, ledger.Expiry{After: 7200, Newer: 1}},
		"churn and no expiry": {"0", true, ledger.Expiry{}},
	} {
		p := Plan{Request: Request{Churn: c.churn, Times: [waitingTimes]string{"3h", "2h", "1h", c.expiry}}}
		got := p.CreateOptions(longpast.Default(), local.Options{})
		if got.Expiry != c.want || got.Retention != 3*time.Hour || got.Cooling != 2*time.Hour || got.Trash != time.Hour {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// fakeCommands fails each call with err, and does nothing.
type fakeCommands struct{ err error }

func (f fakeCommands) Enrol(context.Context) error { return f.err }

func (f fakeCommands) SendTest(context.Context, []notify.Route) error { return f.err }

func (f fakeCommands) ChangeJob(context.Context, jobs.Job, Change) error { return f.err }

func (f fakeCommands) AsTimer(func() error) error { return f.err }

// apply plans and applies the routes and the jobs, and returns the types of the events.
func apply(t *testing.T, p *Plan, failure error) string {
	t.Helper()
	var events []string
	run := Run{Plan: p, Commands: fakeCommands{failure}, Show: func(e Event) { events = append(events, reflect.TypeOf(e).Name()) }}
	if err := errors.Join(p.FindJobs(), run.Notify(t.Context()), run.Jobs(t.Context())); err != nil {
		t.Fatal(err)
	}
	return strings.Join(events, " ")
}

func TestRunDoesOnlyWhatIsMissing(t *testing.T) {
	p := planOnEmptyMachine(t, Request{Name: "shop", Schedule: "daily 03:30", Tell: notify.Config{Mail: []string{"anna@example.org"}}})
	down := errors.New("down")
	for _, c := range []struct {
		exclude []string
		failure error
		want    string
	}{
		{nil, down, "RoutesFailed JobAdded"},
		{nil, nil, "RoutesTested JobKept"}, // the failed routes were not saved
		{nil, nil, "RoutesPresent JobKept"},
		{[]string{"*.tmp"}, down, "RoutesPresent JobNotChanged"},
		{[]string{"*.tmp"}, nil, "RoutesPresent JobChanged"},
	} {
		p.Exclude = c.exclude
		if got := apply(t, p, c.failure); got != c.want {
			t.Fatalf("got %s, want %s", got, c.want)
		}
	}
}
