//go:build slow

package web

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"testing"

	"holdfast/health/situation"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/vault/object"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

func TestTheTickNeedsDataThatSurvivesThisMachine(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for name, c := range map[string]struct {
		places  status.Places
		isGreen bool
	}{
		"own disks":             {status.Places{NeedsMachine: true}, false},
		"a copy":                {status.Places{NeedsMachine: true, CopySurvives: true}, true},
		"a copy that is behind": {status.Places{NeedsMachine: true, CopySurvives: true, CopyLacksSince: noon}, false},
		"other machines":        {status.Places{}, true},
		"the only kit is here":  {status.Places{NeedsKitCopy: true}, false},
	} {
		f := healthy().facts
		f.Places, f.OnlyHere.Kit = &c.places, c.places.NeedsKitCopy
		got := m.verdictOf(m.vault("shop"), knowledge{Facts: f, Have: true, Current: true})
		if (got.Tone == good) != c.isGreen || got.Mark.Tone != got.Tone || got.Tone.IsAlarm() {
			t.Errorf("%s: %s, with the mark %s", name, got.Tone, got.Mark.Tone)
		}
	}
}

func TestTheOverviewBacksUpAndRestores(t *testing.T) {
	blind := healthy()
	blind.facts.Rights = ledger.Append
	m := newMachine(t, []string{"shop", "till"}, healthy(), blind).serve()
	if body := m.until("vault/shop/", safeWords); strings.Contains(body, "Back up now") || !strings.Contains(body, `/vault/shop/snapshots">Restore<`) || !strings.Contains(body, "has no backup job") {
		t.Errorf("without a job:\n%s", body)
	}
	if body := m.until("vault/till/", safeWords); strings.Contains(body, `id="restore"`) {
		t.Errorf("without the right to read:\n%s", body)
	}
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n[jobs.photos]\npaths = ['/srv/photos']\n")
	m.until("vault/shop/", `name="job" value="nightly"><input type="hidden" name="job" value="photos"><button id="back-up"`)
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n")
	m.until("vault/shop/", `name="job" value="nightly"><button id="back-up" class="chief" aria-disabled="false">Back up now<`)

	address, form, key := m.url+"vault/shop/jobs", url.Values{"job": {"nightly"}}, taskKey{"job", "nightly"}
	if answer, _ := m.ask("POST", address, form, "Sec-Fetch-Site", "cross-site"); answer.StatusCode != http.StatusForbidden || m.task(key) != nil {
		t.Errorf("another site gets %s", answer.Status)
	}
	if m.ask("POST", address, form); m.task(key) == nil {
		t.Error("the button has started no job")
	}
}

func TestAJobsFileWithAMistakeIsAnAlarm(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).serve()
	m.write("holdfast.toml", "[jobs.nightly]\npaths = /srv/shop\n")
	m.until("vault/shop/", safeWords)
	body := m.until("vault/shop/", "because of a mistake in line")
	for text, want := range map[string]bool{m.cfg.JobsFile: true, "line <bdi>2<": true, "hero good": false, "toml: line": false, "has no backup job": false} {
		if strings.Contains(body, text) != want {
			t.Errorf("it is %t that the overview has %q:\n%s", !want, text, body)
		}
	}
	if plain, raw, _ := strings.Cut(m.until("vault/shop/jobs", "cannot be read"), "Technical details"); strings.Contains(plain, "toml: line") || !strings.Contains(raw, "toml: line 2") {
		t.Error(plain, raw)
	}
}

func TestAJobsFileWithoutJobsIsNoAlarm(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).serve()
	m.write("holdfast.toml", "# [jobs.nightly]\n")
	if body := m.until("vault/shop/", safeWords); strings.Contains(body, "cannot be read") || !strings.Contains(body, "has no backup job") {
		t.Error(body)
	}
}

func TestAFailedRestoreNamesItsCause(t *testing.T) {
	for cause, want := range map[error]string{
		snapshot.ErrFull: "restore_full", syscall.ENOSPC: "restore_full", poll.ErrTooFewNodes: "error_network", object.ErrOutOfReach: "error_network",
		fs.ErrPermission: "restore_refused", fs.ErrClosed: "exit_other",
	} {
		if got := restoreCause(situation.Store{}, fmt.Errorf("restore: %w", cause)).Key; got != want {
			t.Errorf("%v: %s, not %s", cause, got, want)
		}
	}
}

func TestAnUnknownStateCallsNothingReadable(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for verdict, rows := range map[status.Verdict]int{status.VerdictMissing: 0, status.VerdictNoBackups: 0, status.VerdictLost: 1} {
		f := healthy().facts
		f.Verdict = verdict
		if got := m.verdictOf(m.vault("shop"), knowledge{Facts: f, Have: true, Err: errDead}); len(got.Also) != rows {
			t.Errorf("%s: %+v", verdict, got.Also)
		}
	}
}

func TestTheOverviewHasAllNews(t *testing.T) {
	f, long := healthy(), strings.Repeat("the rules have changed; ", 30)+"<i>the end"
	for range newsRows {
		f.facts.News.Events = append(f.facts.News.Events, overview.Event{Time: noon, Text: "machine till was added"})
	}
	f.facts.News.Events, f.facts.News.MayLack = append(f.facts.News.Events, overview.Event{Text: long}), true
	m := newMachine(t, []string{"shop"}, f).serve()
	body := m.until("vault/shop/", "Mark as read")
	if strings.Count(body, "machine till was added") != newsRows || !strings.Contains(body, "some may be missing") {
		t.Error(body)
	}
	m.until("vault/shop/?news=10", "&lt;i&gt;the end")
}

func TestForeignTextIsShownUnchanged(t *testing.T) {
	const path = "/srv/EOF/permission denied: exit status 1"
	m := acting(t, prints(`{"message_type":"error","path":"`+path+`","error":{"message":"input/output error"}}`))
	m.step("vault/shop/do/offsite-run?run=1", nil, path+": input/output error")
}
