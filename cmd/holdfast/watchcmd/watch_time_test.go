//go:build slow

package watchcmd

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

// The last valid time is in the year 10000 east of Greenwich, and JSON has no form for that. Neither a
// charter with that date nor a member that names it costs a message.
func TestTimeWithoutAJSONForm(t *testing.T) {
	far := time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC).In(time.FixedZone("", 3600))
	var calls atomic.Int64
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1) }))
	defer hook.Close()
	var all []news.News
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, tell: notify.Config{Webhook: hook.URL}, now: time.Now,
		passed: news.SeenFile(filepath.Join(t.TempDir(), "passed")), look: func(context.Context) (health.Facts, error) { return seeing(all, nil) },
	}
	if err := w.round(t.Context()); err != nil {
		t.Fatal(err)
	}
	all = []news.News{{ID: "a", Kind: news.NewsCharter, Time: far}}
	if err := w.round(t.Context()); err != nil || calls.Load() != 1 {
		t.Errorf("watch: %d messages, %v", calls.Load(), err)
	}

	var out bytes.Buffer
	k := requests.Case{Quorum: 3, Views: []requests.CaseView{{First: far}}, Approvals: []requests.Voice{{Time: far}}}
	(&cli.App{Out: &out}).Emit(deleting.CaseMessageOf(k, ledger.Charter{}))
	if !strings.Contains(out.String(), `"quorum":3`) {
		t.Errorf("status: %s", &out)
	}
}
