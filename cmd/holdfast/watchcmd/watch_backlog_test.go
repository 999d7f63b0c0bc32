//go:build slow

package watchcmd

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/drillbook"
	"holdfast/vault/news"
)

// Every look has fresh results of drills, and the webhook takes one message in each check.
func TestWatchSumsUpABacklog(t *testing.T) {
	t.Parallel()
	var room atomic.Bool
	taken := make(chan map[string]any, 1)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var got map[string]any
		if !room.Swap(false) || json.NewDecoder(q.Body).Decode(&got) != nil {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		taken <- got
	}))
	defer hook.Close()
	var reported int64
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, tell: notify.Config{Webhook: hook.URL}, where: []string{"--vault", "V"},
		passed: news.SeenFile(filepath.Join(t.TempDir(), "passed")), now: time.Now,
		look: func(context.Context) (health.Facts, error) {
			drills := drillbook.Standing{Now: time.Now()}
			for range ledger.MaxDrills {
				reported++
				drills.Entries = append(drills.Entries, drillbook.Entry{Drill: ledger.Drill{Result: ledger.DrillPassed, Time: reported}})
			}
			return health.Facts{Visitor: true, Drills: drills, Events: []news.News{{ID: "a", Kind: news.NewsRequest, Open: true, Case: &requests.Case{}}}}, nil
		},
	}
	for _, takes := range []bool{false, true} {
		if room.Store(takes); w.round(t.Context()) == nil {
			t.Error("an incomplete delivery succeeds")
		}
	}
	got := <-taken
	text, _ := got["message"].(string)
	if got["kind"] != "backlog" || got["open"] != true || !strings.Contains(text, "16 drill_passed, 1 request") || !strings.HasSuffix(text, "guardian requests --vault V") {
		t.Errorf("%v", got)
	}
}
