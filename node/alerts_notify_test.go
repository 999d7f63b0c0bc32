package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/notify"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
)

// inbox is a webhook and a monitor on loopback. It notes the path of each request, with the kind and text of a message.
func inbox(t *testing.T) (url string, got chan string) {
	got = make(chan string, 100)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		var m alertMessage
		_ = json.NewDecoder(q.Body).Decode(&m) // a ping has no body
		got <- strings.TrimSpace(q.URL.Path + " " + m.Kind + " " + m.Message)
	}))
	t.Cleanup(s.Close)
	return s.URL, got
}

func TestAlertsAreSentOnceAndTheirEndToo(t *testing.T) {
	t.Parallel()
	url, got := inbox(t)
	dir, now := t.TempDir(), time.Now()
	var n *notifier
	var started time.Time
	restart := func() {
		var err error
		n, err = newNotifier(dir, notify.Config{Webhook: url + "/hook", PingSuccess: url + "/up", PingFailure: url + "/down"}, identity.Keyring{})
		must(t, err)
		started = now
	}
	step := func(after time.Duration, state string, alerts []Alert, want ...string) {
		t.Helper()
		now = now.Add(after)
		must(t, n.send(t.Context(), Status{State: state, Started: started, Volumes: []volume.Status{{}}, Alerts: alerts}, now))
		var all []string
		for len(got) > 0 {
			all = append(all, <-got)
		}
		if !slices.EqualFunc(all, want, strings.HasPrefix) {
			t.Errorf("%q, not %q", all, want)
		}
	}
	alone := Alert{Severity: Critical, Category: "network", Text: "no other node answers"}
	full := Alert{Severity: Warning, Category: "space", about: "main"}
	restart()
	step(0, StateServing, []Alert{full, {Severity: Info, Category: "state"}}, "/up", "/hook node_alert")
	step(time.Hour, StateServing, []Alert{alone, full}, "/hook node_alert node , critical: no other node answers; next: holdfast node doctor --dir", "/down")
	step(time.Hour, StatePaused, []Alert{alone})
	restart()
	step(time.Minute, StateServing, []Alert{full}, "/up")
	step(settleTime, StateServing, []Alert{full}, "/up", "/hook node_recovered")

	flood := []Alert{alone}
	for i := range 50 {
		flood = append(flood, Alert{Severity: Warning, Category: "votes", about: fmt.Sprint(i)})
	}
	step(2*time.Hour, StateServing, flood, append(slices.Repeat([]string{"/hook node_alert"}, 1+noticeBurst), "/down")...)
}

func TestRunningNodeSendsItsAlerts(t *testing.T) {
	t.Parallel()
	url, got := inbox(t)
	dir := newNode(t, "anna")
	c, err := nodeconfig.ReadConfig(dir)
	must(t, err)
	c.VaultQuota, c.Notify.Webhook = 5, url+"/hook"
	must(t, nodeconfig.WriteConfig(dir, c))
	if found := ExamineRoutes(t.Context(), dir); Worst(found) != Good || !strings.HasPrefix(<-got, "/hook node_test") {
		t.Fatal(found)
	}
	start(t, dir, nil)
	for !strings.Contains(<-got, "node anna, warning: vault_quota") {
		continue // a small disk may raise another alert first
	}
}

func TestCommandOfAnOpenFileIsRefused(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("needs file modes")
	}
	file := filepath.Join(t.TempDir(), nodeconfig.ConfigName)
	must(t, errors.Join(os.WriteFile(file, nil, 0o600), os.Chmod(file, 0o666)))
	if _, err := newNotifier(filepath.Dir(file), notify.Config{Exec: "true"}, identity.Keyring{}); !errors.Is(err, nodeconfig.ErrConfig) {
		t.Error(err)
	}
}
