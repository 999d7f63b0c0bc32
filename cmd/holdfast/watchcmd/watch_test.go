//go:build slow

package watchcmd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/notify"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
	"holdfast/vault/replica"
)

// News reach the command, the webhook and the mailbox as they are, and nothing that others
// have written becomes a command or a line of a header.
func TestNewsArePassedOn(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command is one for sh")
	}
	evil := "$(touch " + filepath.Join(t.TempDir(), "evil") + ")\r\nBcc: eve@example.org; ж"
	posted := make(chan []byte, 1)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		posted <- body
	}))
	defer hook.Close()
	server, mails := clitest.MailServer(t)
	out := filepath.Join(t.TempDir(), "out")
	tell := notify.Config{
		Exec:    `cat >"` + out + `"; printf '%s %s' "$HOLDFAST_NEWS_KIND" "$HOLDFAST_NEWS_TEXT" >"` + out + `.text"`,
		Webhook: hook.URL, Mail: []string{"Anna <anna@example.org>"}, MailFrom: "holdfast@example.org", SMTP: server,
	}
	if err := tell.Check(); err != nil {
		t.Fatal(err)
	}
	message := unattended.EventMessage{Kind: "request", Open: true, Message: evil}.Wrapped()
	if err := unattended.SendTest(t.Context(), &cli.App{Quiet: true}, tell.Routes(unattended.ShellFor("")), message); err != nil {
		t.Fatal(err)
	}
	line, err := os.ReadFile(out)
	if err != nil || !bytes.HasPrefix(<-posted, bytes.TrimSuffix(line, []byte("}\n"))) || !bytes.Contains(line, []byte(`"kind":"request"`)) {
		t.Errorf("%s, %v", line, err)
	}
	text, err := os.ReadFile(out + ".text")
	if err != nil || !strings.HasPrefix(string(text), "request $(touch ") || strings.ContainsAny(string(text), "\r\n") {
		t.Errorf("%q, %v", text, err)
	}
	m, err := mail.ReadMessage(strings.NewReader(<-mails))
	if err != nil {
		t.Fatal(err)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	if err != nil || m.Header.Get("Bcc") != "" || !strings.HasPrefix(subject, "holdfast: $(touch") || !strings.Contains(string(body), "; ж") {
		t.Errorf("%q, %q, %v", m.Header, body, err)
	}
	if found, _ := filepath.Glob(strings.Fields(evil)[1]); len(found) > 0 {
		t.Error("a text was run")
	}
}

// What could not be passed on is tried again; what was is not.
func TestWatchTriesAgain(t *testing.T) {
	answer := http.StatusServiceUnavailable
	calls := 0
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		calls++
		w.WriteHeader(answer)
	}))
	defer hook.Close()
	now, failure := time.Now(), error(nil)
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, tell: notify.Config{Webhook: hook.URL, SMTP: "localhost:25"},
		passed: news.SeenFile(filepath.Join(t.TempDir(), "passed")), now: func() time.Time { return now },
		look: func(context.Context) (health.Facts, error) {
			return seeing([]news.News{{ID: "a", Kind: news.NewsVeto, Open: true, Case: &requests.Case{}}}, failure)
		},
	}
	if err := w.round(t.Context()); err == nil || calls != 1 {
		t.Errorf("%v, %d calls", err, calls)
	}
	answer = http.StatusOK
	for range 2 {
		if err := w.round(t.Context()); err != nil || calls != 2 {
			t.Errorf("%v, %d calls", err, calls)
		}
	}
	// Nobody answers for a day: that is told, once.
	failure = errors.New("no answer")
	if err := w.round(t.Context()); !errors.Is(err, failure) || calls != 2 {
		t.Errorf("%v, %d calls", err, calls)
	}
	now = now.Add(concern.Patience)
	for range 2 {
		if err := w.round(t.Context()); !errors.Is(err, failure) || calls != 3 {
			t.Errorf("%v, %d calls", err, calls)
		}
	}
}

// A way that fails, a disk that is full and members that are away keep no news from the other ways,
// and bring none of them the same again and again.
func TestWatchWaysAreApart(t *testing.T) {
	answers := map[string]int{"/a": http.StatusOK}
	calls := map[string]int{}
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		calls[q.URL.Path]++
		w.WriteHeader(answers[q.URL.Path])
	}))
	defer hook.Close()
	dir := t.TempDir()
	away := error(nil)
	watch := func(file string, tell notify.Config) error {
		w := &watcher{
			App: &cli.App{Out: io.Discard, Err: io.Discard}, tell: tell, passed: news.SeenFile(filepath.Join(dir, file)), now: time.Now,
			look: func(context.Context) (health.Facts, error) {
				return seeing([]news.News{{ID: "a", Kind: news.NewsVeto, Open: true, Case: &requests.Case{}}}, away)
			},
		}
		return w.round(t.Context())
	}
	both := notify.Config{Webhook: hook.URL + "/a", Exec: "exit 1"}
	for range 2 {
		if err := watch("seen", both); err == nil || calls["/a"] != 1 {
			t.Errorf("%v, %v", err, calls)
		}
	}
	answers["/b"] = http.StatusOK
	if err := watch("seen", notify.Config{Webhook: hook.URL + "/b"}); err != nil || calls["/b"] != 1 {
		t.Errorf("another watch over the same vault: %v, %v", err, calls)
	}
	answers["/c"], away = http.StatusOK, errors.New("1 of 4 members answered")
	if err := watch("seen", notify.Config{Webhook: hook.URL + "/c", Exec: "true"}); !errors.Is(err, away) {
		t.Errorf("members are away: %v", err)
	}
	away = nil
	if err := os.WriteFile(filepath.Join(dir, "full"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	answers["/d"] = http.StatusOK
	if err := watch("full/seen", notify.Config{Webhook: hook.URL + "/d"}); err == nil || calls["/d"] != 1 {
		t.Errorf("nothing can be written: %v, %v", err, calls)
	}
}

// A device that a thief has revoked goes on to tell what happens.
func TestWatchOfARevokedDevice(t *testing.T) {
	a := &cli.App{Out: io.Discard, Err: io.Discard}
	revoked := func(context.Context) (health.Facts, error) { return seeing(nil, replica.ErrNoRight) }
	visit := func(context.Context) (health.Facts, error) { return seeing([]news.News{{ID: "a"}}, nil) }
	if f, err := lookOn(a, revoked, visit)(t.Context()); err != nil || len(f.Events) != 1 {
		t.Errorf("%v, %v", f.Events, err)
	}
	part := func(context.Context) (health.Facts, error) { return seeing([]news.News{{ID: "a"}}, poll.ErrNetwork) }
	none := func(context.Context) (health.Facts, error) { return seeing(nil, poll.ErrNetwork) }
	if f, err := lookOn(a, part, none)(t.Context()); err == nil || len(f.Events) != 1 {
		t.Errorf("the device has seen a part, the visit nothing: %v, %v", f.Events, err)
	}
}

// Only a device knows that an expiry was requested by one that is revoked.
func TestWatchKeepsWhatOnlyTheDeviceSaw(t *testing.T) {
	a := &cli.App{Out: io.Discard, Err: io.Discard}
	device := func(context.Context) (health.Facts, error) {
		return seeing([]news.News{{ID: "expiry", Open: true}, {ID: "withheld", Open: true}, {ID: "both"}}, news.ErrDeadlines)
	}
	visit := func(context.Context) (health.Facts, error) {
		return seeing([]news.News{{ID: "withheld"}, {ID: "both"}}, nil)
	}
	if f, err := lookOn(a, device, visit)(t.Context()); err != nil || len(f.Events) != 3 || !f.Events[0].Open {
		t.Errorf("%d news, %v", len(f.Events), err)
	}
}

// seeing returns the result of a look that has found some events, and may have missed others.
func seeing(events []news.News, unseen error) (health.Facts, error) {
	f := health.Facts{Visitor: true, Events: events}
	f.Note(health.PartRequests, unseen)
	return f, unseen
}
