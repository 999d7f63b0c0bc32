//go:build slow

package web

import (
	"errors"
	"net/url"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"holdfast/internal/dev/effort"
	"holdfast/internal/webpage/pagetest"
	"holdfast/node"
	"holdfast/vault/jobs"
	"holdfast/web/overview"
)

// shop is a machine with a vault in each state, jobs and a node.
func shop(t *testing.T) (*machine, *fake) {
	well, away := healthy(), healthy()
	away.facts.At, away.recalled = noon.Add(-3*day), &away.facts
	away.dead.Store(true)
	well.facts.News.Events = []overview.Event{{Time: noon, Text: "machine till was added, and may read all snapshots"}}
	m := newMachine(t, []string{"shop", "branch", "archive", "new"}, well, alarmed(), away, empty())
	m.withNode(node.Status{Name: "bakery", Network: "market-street", Peers: 6, Capacity: 500 << 30, Used: 190 << 30, Shards: 31877, Started: noon.Add(-20 * day), Vaults: make([]node.VaultStatus, 5), Page: "http://127.0.0.1/"}, nil)
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n[jobs.photos]\npaths = ['/srv/photos']\n")
	book := jobs.OpenBook(m.cfg.Home.Dir)
	run, err := book.Begin("nightly", noon.Add(-2*time.Hour))
	if err == nil {
		_, err = run.End(noon.Add(-time.Hour), "")
	}
	if err != nil {
		t.Fatal(err)
	}
	m.tasks[taskKey{"job", "photos"}] = &task{view: taskView{Title: say("job_run"), Started: noon, Running: true, Done: 3 << 30, Total: 8 << 30, Lines: []string{"stopping the database"}}}
	return m.withStored().serve(), well
}

// In one browser: every view is fit for every reader, and the operators can be chosen by keyboard.
// With pagetest.Shots set, it leaves a picture of each.
func TestViewsInABrowser(t *testing.T) {
	effort.Slow(t)
	m, f := shop(t)
	bare := newMachine(t, nil).serve()
	down := newMachine(t, []string{"new"}, empty()).withNode(node.Status{}, errors.New("the node is not running")).serve()
	b := pagetest.OpenFor(t, "http://127.0.0.1:", 10*time.Minute)
	look := func(name string, m *machine, path, text string) {
		m.until(path, text)
		b.Do(name, chromedp.Navigate(m.url+path))
		b.Inspect()
		b.Shoot(name)
	}
	m.until("vault/shop/snapshots", "nightly")
	m.ask("POST", m.url+"vault/shop/restore"+f.in("/shop"), url.Values{"target": {filepath.Join(t.TempDir(), "restored")}})
	for _, v := range [][3]string{
		{"alarmed", "branch/", "asked to delete"}, {"unreachable", "archive/", errDead.Error()}, {"empty", "new/", "no backup yet"},
		{"deletions", "branch/deletions", "timeline"}, {"deletions-empty", "new/deletions", "trash is empty"},
		{"people", "shop/people", "Anna"}, {"jobs", "shop/jobs", "photos"}, {"pins", "shop/buckets", "invoices"},
		{"changes", "shop/changes?bucket=photos", "export"},
		{"snapshots", "shop/snapshots", "nightly"}, {"snapshots-empty", "new/snapshots", "no snapshots"}, {"files", "shop/files" + f.in("/shop"), "prices"},
		{"deleted", "shop/deleted", "Restore them all"},
		{"search", "shop/files?q=pri", "prices"}, {"versions", "shop/versions" + f.in("/shop/prices.csv"), "Version <"}, {"restore", "shop/restore" + f.in("/shop"), "must not exist"},
		{"restored", "shop/restore", "are restored"},
	} {
		look(v[0], m, "vault/"+v[1], v[2])
	}
	look("node", m, "node", "is running")
	look("node-down", down, "node", "does not answer")
	look("jobs-empty", down, "vault/new/jobs", "No jobs")
	look("welcome", bare, "", "Welcome")
	if _, err := bare.keeper().Offer(t.TempDir(), "anna", 5e9); err != nil {
		t.Fatal(err)
	}
	look("kept", bare, "kept", "anna")
	look("healthy", m, "vault/shop/", safeWords)

	b.Do("focus", chromedp.Focus(chromedp.CSS("#lose-0")), chromedp.KeyEvent(" "))
	b.Until("one is lost", `document.querySelector("#loss").innerText.includes("Without bakery, every backup")`)
	b.Do("keys", chromedp.KeyEvent("\t \t \t "))
	b.Until("four are lost", `document.querySelector("#loss").innerText.includes("412 of 412 snapshots would be lost without bakery, bookshop, clinic, garage") && document.activeElement.id == "lose-3"`)
	b.Shoot("whatif")

	keepsWhatIsTyped(t, b)
	lookAtFlows(t, b, look)

	b.Dark()
	if err := m.choose("zh"); err != nil {
		t.Fatal(err)
	}
	look("dark-zh", m, "vault/shop/?lose=keyclinic", "仍可恢复")
	look("dark-zh-pins", m, "vault/shop/buckets", "已固定")
	look("dark-zh-deletions", m, "vault/branch/deletions", "请求删除")
	her := guarding(t, troubled()).serve()
	if err := her.choose("zh"); err != nil {
		t.Fatal(err)
	}
	look("dark-zh-guard", her, "guard/Shop/", "想删除")
}

// keepsWhatIsTyped types into a form that the server changes with every request.
func keepsWhatIsTyped(t *testing.T, b *pagetest.Browser) {
	m := newMachine(t, nil)
	var requests atomic.Int64
	m.actions = []action{{Name: "invite", Form: func(*order) form {
		counted := input{Kind: inputLines, Name: "words", Label: say("as_is", "text", int(requests.Add(1)))}
		return form{Fields: []input{counted, ask(inputTime, "hour", "daily_hour").preset(defaultHour), ask(inputCheck, "sure", "offsite_sure")}}
	}}}
	b.Do("open", chromedp.Navigate(m.serve().url+"do/invite"))
	pagetest.Eval[bool](b, `act.hour.value = "", act.sure.checked = true, act.words.style.height = "200px", act.words.focus(), true`)
	for _, keys := range []string{"one ", "two"} {
		b.Do("type", chromedp.KeyEvent(keys))
		pagetest.Eval[bool](b, `window.old = act.words, true`)
		b.Until("the form is replaced", `act.words != window.old`)
	}
	const want = "one two,,true,200px"
	if got := pagetest.Eval[string](b, `[act.words.value, act.hour.value, act.sure.checked, act.words.style.height].join()`); got != want {
		t.Errorf("the form has %q, not %q", got, want)
	}
}
