package ui

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/app/overview"
	"holdfast/internal/vault/bucketview"
	"holdfast/ledger"
	"holdfast/vault/jobs"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

const safeWords = "Your backups are safe"

func TestOldFactsNeverReadAsSafe(t *testing.T) {
	for name, age := range map[string]func(*machine, *fake){
		"the network hangs for an hour": func(m *machine, f *fake) { f.hang.Store(true); m.ahead.Store(int64(time.Hour)) },
		"the clock jumps back":          func(m *machine, f *fake) { f.hang.Store(true); m.ahead.Store(int64(-time.Hour)) },
		"a check fails":                 func(m *machine, f *fake) { f.dead.Store(true); m.ask("POST", m.url+"vault/shop/check", nil) },
	} {
		f := healthy()
		m := newMachine(t, []string{"shop"}, f).serve()
		m.until("vault/shop/", safeWords)
		age(m, f)
		if body := m.until("vault/shop/", "Out of date"); strings.Contains(body, safeWords) || strings.Contains(body, "mark good\">safe") || !strings.Contains(body, "bakery") {
			t.Errorf("%s:\n%s", name, body)
		}
	}
}

func TestAPageThatStandsStillNeverSaysSafe(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/", `"mark good">safe`)
	if body := m.until("vault/shop/files"+f.in("/shop"), "prices"); strings.Contains(body, "live.js") || strings.Contains(body, "mark good") {
		t.Error(body)
	}
}

func TestRecalledFactsShowAtOnce(t *testing.T) {
	f := alarmed()
	f.facts.At, f.recalled = noon, &f.facts
	f.hang.Store(true)
	m := newMachine(t, []string{"shop"}, f).serve()
	_, body := m.ask("GET", m.url, nil)
	if !strings.Contains(body, "Out of date") || !strings.Contains(body, "asked to delete") || strings.Contains(body, safeWords) {
		t.Error(body)
	}
}

func TestTheNetworkComesBack(t *testing.T) {
	f := healthy()
	f.dead.Store(true)
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/", errDead.Error())
	f.dead.Store(false)
	m.ahead.Store(int64(retryEvery))
	m.until("vault/shop/", safeWords)
}

func TestEveryAlarmTakesTheVerdictsPlace(t *testing.T) {
	for want, change := range map[string]func(*overview.Facts){
		"verdict_safe":      func(*overview.Facts) {},
		"verdict_lost":      func(f *overview.Facts) { f.Verdict, f.Requests[1].Attention = status.VerdictLost, true },
		"request_release":   func(f *overview.Facts) { f.Requests[1].Attention, f.Sources[0].Overdue = true, true },
		"unseen_requests":   func(f *overview.Facts) { f.Unseen = []overview.Part{overview.PartRequests} },
		"source_is_overdue": func(f *overview.Facts) { f.Sources[0].Overdue = true },
		"source_was_empty":  func(f *overview.Facts) { f.Sources[0].Empty = true },
		"in_trash":          func(f *overview.Facts) { f.Requests[1].Unnoticed = true },
		"ending":            func(f *overview.Facts) { f.Ending = []string{"clinic"} },
		"lost_votes":        func(f *overview.Facts) { f.LostVotes = 1 },
		"signed_twice":      func(f *overview.Facts) { f.Accusations = 1 },
		"change_is_urgent":  func(f *overview.Facts) { f.Urgent = []string{"clinic"} },
		"unseen_drills":     func(f *overview.Facts) { f.Unseen = []overview.Part{overview.PartDrills} },
		"buckets_old":       func(f *overview.Facts) { f.Buckets = &overview.Buckets{Alarm: bucketview.Old} },
		"drill_alarm":       func(f *overview.Facts) { f.Drills[0].Result = ledger.DrillData },
	} {
		f := healthy()
		change(&f.facts)
		m := newMachine(t, []string{"shop"}, f)
		if got := m.verdictOf(m.vault("shop"), knowledge{Facts: f.facts, Have: true, Current: true}); got.Text.Key != want || (got.Tone == good) != (want == "verdict_safe") {
			t.Errorf("%s: %+v", want, got)
		}
	}
}

func TestAMissedJobTakesTheVerdictsPlace(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f)
	long := jobs.Timer{Schedule: jobs.Hourly(0), Scheduler: "cron", Since: noon.AddDate(-1, 0, 0)}
	if err := jobs.OpenBook(m.cfg.Home.Dir).SetTimer("nightly", long); err != nil {
		t.Fatal(err)
	}
	if got := m.verdictOf(m.vault("shop"), knowledge{Facts: f.facts, Have: true, Current: true}); got.Text.Key != "job_alarm_missed" || got.Tone == good {
		t.Errorf("%+v", got)
	}
}

// The page must not be green while status --exit-code fails. So each place where status gives exit.Attention
// needs an alarm here, which one of the two tests above raises.
func TestThePageHasEveryAlarmOfStatus(t *testing.T) {
	want := map[string]int{}
	for function, alarms := range map[string][]string{
		"attention":          {"request_release", "unseen_requests", "verdict_lost", "source_is_overdue"},
		"bucketAttention":    {"buckets_old"},
		"trashAttention":     {"in_trash"},
		"DrillAttention":     {"drill_alarm", "unseen_drills"},
		"JobAttention":       {"job_alarm_missed"},
		"departureAttention": {"ending"},
		"dueAttention":       {"change_is_urgent"},
	} {
		want[function] = len(alarms)
	}
	got := map[string]int{}
	files, _ := filepath.Glob("../../../cmd/holdfast/internal/statuscmd/status*.go") // none fails below
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		var function string
		for node := range ast.Preorder(file) {
			if f, ok := node.(*ast.FuncDecl); ok {
				function = f.Name.Name
			} else if s, ok := node.(*ast.SelectorExpr); ok && fmt.Sprintf("%v.%v", s.X, s.Sel) == "exit.Attention" {
				got[function]++
			}
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("status has the alarms %v, and the page has %v", got, want)
	}
}

func TestTimelines(t *testing.T) {
	for want, r := range map[string]overview.Request{
		"done now ahead ahead ahead":  {State: ledger.StateRequested},
		"done done now ahead ahead":   {State: ledger.StateCooling},
		"done done done now ahead":    {State: ledger.StateCertified, InTrash: true},
		"done done done done done":    {State: ledger.StateCertified},
		"done stopped":                {State: ledger.StateVetoed},
		"done done stopped":           {State: ledger.StateVetoed, Approvals: []string{"a", "b"}},
		"done done done done stopped": {State: ledger.StateUndone},
		"done done done now":          {State: ledger.StatePassed, Kind: ledger.RequestCharter},
	} {
		var got []string
		for _, s := range stagesOf(healthy().facts, r) {
			got = append(got, s.Class)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%+v: %v", r, got)
		}
	}
}

func TestAnAppendDeviceIsToldWhatItMayNot(t *testing.T) {
	f := healthy()
	f.treeErr = replica.ErrNoRight
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/snapshots", "may not read backups")
	m.until("vault/shop/", safeWords)
}

func manySnapshots(n int) *fake {
	f := healthy()
	for len(f.stored.All) < n {
		f.stored.Add()
	}
	return f
}

func TestListsArePaged(t *testing.T) {
	m := newMachine(t, []string{"shop"}, manySnapshots(2*pageRows+1)).serve()
	for skip, want := range map[string]int{"": pageRows, "-1": pageRows, "x": pageRows, fmt.Sprint(2 * pageRows): 1, "99999999999999999999": 0} {
		m.until("vault/shop/snapshots", `id="snapshots"`)
		_, body := m.ask("GET", m.url+"vault/shop/snapshots?skip="+skip, nil)
		if got := strings.Count(body, `id="open-`); got != want || strings.Contains(body, `rel="next"`) != (want == pageRows) {
			t.Errorf("skip=%s: %d rows, not %d", skip, got, want)
		}
	}
}

// BenchmarkFirstView starts a server whose network hangs, and gets its first page.
func BenchmarkFirstView(b *testing.B) {
	f := healthy()
	f.facts.Snapshots, f.recalled = 10_000, &f.facts
	f.hang.Store(true)
	for b.Loop() {
		newMachine(b, []string{"shop"}, f).serve().until("", "10000")
	}
}

func BenchmarkSnapshotsOf10000(b *testing.B) {
	m := newMachine(b, []string{"shop"}, manySnapshots(10_000)).serve()
	m.until("vault/shop/snapshots", "10000")
	for b.Loop() {
		m.until("vault/shop/snapshots", "10000")
	}
}
