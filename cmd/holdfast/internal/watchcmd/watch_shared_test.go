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

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/notifying"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
)

// A watch without routes of its own uses [notify]. Each event goes there once, also if a drill or a job has sent it.
func TestWatchSharesNotify(t *testing.T) {
	home, got := t.TempDir(), make(chan notifying.EventMessage, 20)
	t.Setenv(cli.EnvHome, home)
	t.Setenv(notifying.EnvConfig, "")
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		var m struct{ Kind, Message, Machine, Vault string }
		if json.NewDecoder(q.Body).Decode(&m) == nil && m.Machine != "" && m.Vault != "" {
			got <- notifying.EventMessage{Kind: m.Kind, Message: m.Message}
		}
	}))
	defer hook.Close()
	if err := errors.Join(os.Chmod(home, 0o700), os.WriteFile(filepath.Join(home, jobs.FileName), []byte("notify.webhook = '"+hook.URL+"'"), 0o600)); err != nil {
		t.Fatal(err)
	}
	var all []news.News
	var unseen error
	now := time.Now()
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, vault: ident.SumDagCBOR([]byte("vault")), passed: news.SeenFile(filepath.Join(home, "watch", "v")),
		now: func() time.Time { return now }, look: func(context.Context) ([]news.News, error) { return all, unseen },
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
	drills := func(result ledger.DrillResult, at int64) drillbook.Standing {
		return drillbook.Standing{Now: now, Entries: []drillbook.Entry{{Drill: ledger.Drill{Result: result, Time: at}}}}
	}

	failed := drills(ledger.DrillCommand, 1)
	routes := notify.Config{Webhook: hook.URL}.Routes(nil)
	if err := w.shareDrills(t.Context(), routes, newestFailure(failed, ledger.DrillCommand, "no orders"), false); err != nil || !strings.HasSuffix((<-got).Message, "cause: no orders") {
		t.Fatal(err)
	}
	old, request := news.News{ID: "old", Kind: news.NewsCharter, Text: "x"}, news.News{ID: "r", Kind: news.NewsRequest, Open: true, Text: "x"}
	all = append(drillNews(failed, ledger.Charter{}), old, request, news.News{ID: "j", Kind: "job_failed", Open: true, Text: "x"})
	check("request")
	all = append(drillNews(drills(ledger.DrillPassed, 2), ledger.Charter{}), old, request, news.News{ID: "new", Kind: news.NewsCharter, Text: "x"})
	check("charter", "drill_passed")
	all = drillNews(drills(ledger.DrillPassed, 3), ledger.Charter{})
	check()
	all, unseen, now = nil, errors.New("no answer"), now.Add(BlindAfter)
	check("blind")
	check()
	unseen = nil
	check("blind_recovered")
	check()
}
