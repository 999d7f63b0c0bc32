//go:build slow

package web

import (
	"context"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/placement/holdings"
	"holdfast/web/overview"
)

const someWarning = `{"message_type":"warning","message":"the disk is failing"}`

// unfolded is the part of a page that can be read without opening anything.
func unfolded(body string) string {
	return regexp.MustCompile(`(?s)<details[^>]*">.*?</details>`).ReplaceAllString(body, "")
}

func isGreen(body string) bool {
	_, main, _ := strings.Cut(body, "<main")
	return regexp.MustCompile(`class="[^"]*\bgood\b`).MatchString(main)
}

// Each action keeps its own template, and succeeds whatever its command has said.
func TestNoActionIsGreenWhereTheTerminalWarns(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).standIn(`case "$2" in warn) echo '` + someWarning + `' >&2;;
fail) echo '{"message_type":"exit_error","message":"the disk is failing"}' >&2; exit 1;; esac`)
	for i := range m.actions {
		a := &m.actions[i]
		a.Form, a.Preview, a.Kit = nil, nil, false
		a.Do = func(_ context.Context, o *order) (report, error) {
			_, _ = o.run(o.get("how"))
			return succeed(say("as_is", "text", "it is done"), phrase{})
		}
	}
	m.serve().until("vault/shop/", safeWords)
	for _, a := range m.actions {
		page := "do/" + a.Name + "?run=1&how="
		if a.Tab != "" {
			page = "vault/shop/" + page
		}
		m.step(page+"quiet", nil, "finding good")
		for _, how := range []string{"warn", "fail"} {
			if body := m.step(page+how, nil, "it is done"); isGreen(body) || !strings.Contains(unfolded(body), "the disk is failing") {
				t.Errorf("%s, if its command should %s:\n%s", a.Name, how, body)
			}
		}
	}
}

// losing is a vault that has a sudden loss once the stand-in has run.
type losing struct {
	*fake
	program string
}

func (l losing) Gather(ctx context.Context) (overview.Facts, error) {
	f, err := l.fake.Gather(ctx)
	if _, absent := os.Stat(l.program + ".args"); absent == nil {
		f.Losses, f.Concerns = eventful().facts.Losses, []overview.Concern{{Kind: lossalarm.SuddenLoss, Key: "a", Severity: "critical"}}
	}
	return f, err
}

func TestAnAlarmStandsBesideTheResultThatRaisedIt(t *testing.T) {
	for page, form := range map[string]url.Values{"jobs": {"job": {"nightly"}}, "do/offsite-run?run=1": nil} {
		f := healthy()
		m := newMachine(t, []string{"shop"}, f).standIn("")
		m.open = func(string) library { return losing{f, m.cfg.Program} }
		m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n")
		m.serve().until("vault/shop/", safeWords)
		_, first := m.ask("POST", m.url+"vault/shop/"+page, form)
		body := m.until("vault/shop/"+page, "has suddenly lost")
		if isGreen(first) || isGreen(body) || !strings.Contains(unfolded(body), "Bring the data back") {
			t.Errorf("%s:\n%s\n%s", page, first, body)
		}
	}
}

func TestBackUpNowRunsEveryJobInTurn(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).standIn(`mkdir "$0.lock" && echo "ran $5" && rmdir "$0.lock"`)
	m.write("holdfast.toml", "[jobs.a]\npaths = ['/a']\n[jobs.b]\npaths = ['/b']\n")
	m.serve().ask("POST", m.url+"vault/shop/jobs", url.Values{"job": {"a", "b"}})
	m.until("vault/shop/jobs", "ran a")
	m.until("vault/shop/jobs", "ran b")
}

func TestARecoveryNamesWhatItHasNotBroughtBack(t *testing.T) {
	const found = `{"message_type":"recover","name":"shop","freshness":"proven"`
	for printed, want := range map[string]string{
		prints(found+"}", someWarning):                                            "the disk is failing",
		prints(found + `,"buckets":["photos"]}`):                                  "files?snapshot=bucket:",
		prints(found+"}", `{"message_type":"loss_choice","before_ids":["9e07"]}`): "snapshot=9e07",
	} {
		m := newMachine(t, nil).standIn(printed).serve()
		m.ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "target": {"/back"}})
		if body := m.until("recover", want); isGreen(body) || !strings.Contains(unfolded(body), want) {
			t.Errorf("%s:\n%s", printed, body)
		}
	}
}

func TestTheOverviewIsNotGreenWhereStatusWarns(t *testing.T) {
	for want, spoil := range map[string]func(*overview.Facts){
		"the clock is wrong":  func(f *overview.Facts) { f.Warnings = []messages.Warning{{Message: "the clock is wrong"}} },
		"cannot be relied on": func(f *overview.Facts) { f.Copies = []holdings.Copy{{ID: "c0", Complete: noon, Harmed: true}} },
		"An operator does not answer": func(f *overview.Facts) {
			f.Concerns = []overview.Concern{{Kind: health.OperatorAway, Severity: "warning"}}
		},
	} {
		f := healthy()
		spoil(&f.facts)
		body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", want)
		if strings.Contains(body, "hero good") || strings.Contains(body, "nothing to do") || !strings.Contains(unfolded(body), want) {
			t.Error(body)
		}
	}
}

func TestAReloadAsksAgainAndTheAgeIsTrue(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).withStored().serve()
	for _, page := range []string{"", "buckets", "snapshots"} {
		m.until("vault/shop/"+page, "just now")
	}
	m.ahead.Store(int64(40 * time.Second))
	for _, page := range []string{"", "buckets", "snapshots"} {
		m.until("vault/shop/"+page, "40 seconds ago")
	}
	f.dead.Store(true)
	m.until("vault/shop/", "cannot be checked now", "Sec-Fetch-Mode", "navigate")
}

func TestTheStoreRestsUntilAButtonIsPressed(t *testing.T) {
	var holds atomic.Int64
	m := newMachine(t, []string{"shop"}, healthy()).standIn("").withHeldStore(&holds)
	m.serve().until("vault/shop/", "do/unplug")
	m.step("do/unplug?run=1", nil, "unplug the disks now")
	m.ran("store stop")
	if body := m.until("vault/shop/", "nothing is checked"); holds.Load() != 0 || strings.Contains(body, safeWords) {
		t.Errorf("%d holds:\n%s", holds.Load(), body)
	}
	m.ask("POST", m.url+"vault/shop/check", nil)
	if m.until("vault/shop/", safeWords); holds.Load() != 1 {
		t.Errorf("%d holds", holds.Load())
	}
}
