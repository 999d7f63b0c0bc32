//go:build slow

package watchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
)

// A watch without routes of its own uses [notify]. Each event goes there once, also if a drill or a job has sent it.
func TestWatchSharesNotify(t *testing.T) {
	home, got := t.TempDir(), make(chan unattended.EventMessage, 20)
	t.Setenv(cli.EnvHome, home)
	t.Setenv(unattended.EnvConfig, "")
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		var m struct{ Kind, Message, Machine, Vault string }
		if json.NewDecoder(q.Body).Decode(&m) == nil && m.Machine != "" && m.Vault != "" {
			got <- unattended.EventMessage{Kind: m.Kind, Message: m.Message}
		}
	}))
	defer hook.Close()
	if err := errors.Join(os.Chmod(home, 0o700), os.WriteFile(filepath.Join(home, jobs.FileName), []byte("notify.webhook = '"+hook.URL+"'"), 0o600)); err != nil {
		t.Fatal(err)
	}
	f := healthtest.Healthy()
	var unseen error
	now := time.Now()
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, vault: ident.SumDagCBOR([]byte("vault")), passed: news.SeenFile(filepath.Join(home, "watch", "v")),
		now: func() time.Time { return now }, look: func(context.Context) (health.Facts, error) { return f, unseen },
	}
	w.use(WatchFlags{})
	check := func(want ...string) {
		t.Helper()
		err := w.round(t.Context())
		var kinds []string
		for len(got) > 0 {
			kinds = append(kinds, (<-got).Kind)
		}
		if !errors.Is(err, unseen) || !slices.Equal(kinds, want) {
			t.Errorf("%v, not %v: %v", kinds, want, err)
		}
	}

	f.Drills.Entries[0].Result = ledger.DrillCommand
	routes := notify.Config{Webhook: hook.URL}.Routes(nil)
	if err := w.tellFailure(t.Context(), routes, f.Drills, ledger.DrillCommand, "no orders"); err != nil || !strings.Contains((<-got).Message, "cause: no orders") {
		t.Fatal(err)
	}
	f.Events = []news.News{{ID: "old", Kind: news.NewsCharter, Text: "x"}, {ID: "r", Kind: news.NewsRequest, Open: true, Text: "x"}}
	f.Jobs[0].Error = "it takes the job's own routes"
	check("request")
	f.Drills.Entries[0].Result, f.Events = ledger.DrillPassed, append(f.Events, news.News{ID: "new", Kind: news.NewsCharter, Text: "x"})
	check("charter", "drill_passed")
	f.Drills.Entries[0].Time++
	check()
	f, unseen = seeing(nil, errors.New("no answer"))
	check()
	now = now.Add(concern.Patience)
	check("blind")
	check()
	f, unseen = healthtest.Healthy(), nil
	check("blind_recovered")
	check()
}

// A watch with a route of its own sends each kind that the table of package health gives to routes, once.
func TestWatchSendsEveryConcern(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	for _, flaw := range healthtest.Flaws() {
		var got []string
		hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
			var m struct{ Kind string }
			_ = json.NewDecoder(q.Body).Decode(&m) // an empty kind fails the test
			got = append(got, m.Kind)
		}))
		route := notify.Config{Webhook: hook.URL}.Routes(nil)
		now, f := healthtest.Now(), flaw.Facts()
		w := &watcher{
			App: &cli.App{Out: io.Discard, Err: io.Discard}, vault: f.Vault, passed: news.SeenFile(filepath.Join(t.TempDir(), "v")),
			now: func() time.Time { return now },
		}
		var want []string
		if health.Has(health.Route.Select(f.Concerns()), flaw.Kind) {
			want = []string{string(flaw.Kind)}
		}
		for _, wait := range []time.Duration{0, f.Concerns()[0].Wait, time.Hour} {
			if now = now.Add(wait); w.tellOwn(t.Context(), route, now, f) != nil {
				t.Fatal("a delivery has failed")
			}
		}
		if hook.Close(); !slices.Equal(got, want) {
			t.Errorf("%s is sent as %v", flaw.Kind, got)
		}
	}
}
