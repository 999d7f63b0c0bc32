//go:build slow

package web

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/ledger"
	"holdfast/vault/jobs"
	"holdfast/vault/replica"
	"holdfast/web/overview"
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

// The page has each kind that the table of package health gives it, and is green only beside notes.
func TestThePageHidesNoConcern(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for _, flaw := range healthtest.Flaws() {
		if slices.Contains(health.JobKinds(), flaw.Kind) { // the page reads jobs by itself; see the next test
			continue
		}
		found, f := flaw.Facts(), healthy().facts
		f.Verdict, f.Concerns = found.Verdict(), found.Concerns()
		f.OnlyHere.Kit = found.KitHere
		if found.Unchecked != nil {
			f.Unseen = []health.Part{health.PartDrills}
		}
		shown := health.Page.Select(f.Concerns)
		got := m.verdictOf(m.vault("shop"), knowledge{Facts: f, Have: true, Current: true})
		calm := !slices.ContainsFunc(shown, overview.Concern.NeedsPerson)
		calmMark := "mark_safe"
		if flaw.Kind == health.KitHere {
			calmMark = "mark_needs_kit"
		}
		hidesNotes := calm && len(got.Also) != len(shown)
		if (got.Mark.Word.Key == calmMark) != calm || hidesNotes {
			t.Errorf("%s: %+v", flaw.Kind, got)
		}
	}
}

func TestTheOnlyKitOnThisMachineIsNotGreen(t *testing.T) {
	f := healthy().facts
	f.OnlyHere.Kit = true
	if got := coverMark(f); got.Word.Key != "mark_needs_kit" {
		t.Errorf("the mark is %+v", got)
	}
}

func TestNodesOnThisMachineAreNotCalledSafe(t *testing.T) {
	f := healthy()
	f.facts.OnlyHere.Nodes = true
	f.facts.Concerns = []overview.Concern{{Kind: health.OneMachine}}
	m := newMachine(t, []string{"shop"}, f).serve()
	if body := m.until("vault/shop/", "may be lost with it"); strings.Contains(body, safeWords) || strings.Contains(body, `mark good">safe`) {
		t.Error(body)
	}
}

func TestConcernsAreWordedInTheReadersLanguage(t *testing.T) {
	f := alarmed()
	m := newMachine(t, []string{"shop"}, f)
	got := m.verdictOf(m.vault("shop"), knowledge{Facts: f.facts, Have: true, Current: true})
	keys := []string{got.Text.Key}
	for _, c := range got.Also {
		keys = append(keys, c.Text.Key)
	}
	if want := "request_release in_trash source_is_overdue verdict_reduced concern_weak_relays"; strings.Join(keys, " ") != want {
		t.Errorf("%v, not %s", keys, want)
	}
}

func TestAMissedJobTakesTheVerdictsPlace(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f)
	long := jobs.Timer{Schedule: jobs.Hourly(0), Scheduler: "cron", Since: noon.AddDate(-1, 0, 0)}
	if err := jobs.OpenBook(m.cfg.Home.Dir).SetTimer("nightly", long); err != nil {
		t.Fatal(err)
	}
	if got := m.verdictOf(m.vault("shop"), knowledge{Facts: f.facts, Have: true, Current: true}); got.Text.Key != "concern_job_missed" || got.Tone == good {
		t.Errorf("%+v", got)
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
