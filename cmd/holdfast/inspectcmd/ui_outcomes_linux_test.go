//go:build slow

package inspectcmd_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"html"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/effort"
	"holdfast/internal/notify/mailtest"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
)

var (
	greenPart = regexp.MustCompile(`(?s)<main.*class="[^"]*\bgood\b`)
	pageLink  = regexp.MustCompile(`<a [^>]*href="(/[^"]*)"`)
)

// agreesWith runs a command that must fail with E_ATTENTION. The first page must then begin with an alarm that has a
// text, and no page that links lead to may be green.
func (b tab) agreesWith(first, text string, command ...string) {
	b.Helper()
	b.Run(8, command...)
	b.until(first, `(?s)>Check now<.*id="verdict" data-live class="hero (bad|watch)".*`+text)
	seen := map[string]bool{}
	for queue := []string{first}; len(queue) > 0; queue = queue[1:] {
		page := b.ask(queue[0], nil)
		if greenPart.MatchString(page) {
			b.Errorf("%q fails, and %s is green:\n%s", command, queue[0], page)
		}
		for _, link := range pageLink.FindAllStringSubmatch(page, -1) {
			address := html.UnescapeString(link[1])
			if path, _, _ := strings.Cut(address, "?"); !seen[path] {
				seen[path] = true
				queue = append(queue, address)
			}
		}
	}
	if len(seen) < 5 {
		b.Errorf("only these pages were found: %v", seen)
	}
}

func TestADeletionIsCarriedOutAfterItsWaitAndUndone(t *testing.T) {
	effort.Slow(t)
	t.Setenv(asProgram, "1")
	s := shoptest.New(t)
	s.Run(0, "vault", "change", "--cooling-off", "10s", "--phrase-file", s.Kit)
	s.Backup("office", "prices.csv", []byte("old"))
	s.Backup("office", "prices.csv", []byte("new"))
	s.Run(0, "news", "--seen")
	b := open(s)
	defer b.stop()
	doomed := b.until("snapshots", `(?s)id="open-1".*?class="mono soft">(\w+)<`)

	s.Run(14, "forget", doomed, "--apply", "--phrase-file", s.Kit)
	b.agreesWith("", "asked to delete", "status", "--exit-code")
	b.until("deletions", "Can be carried out")
	s.Run(0, "release", "run")
	b.agreesWith("", "is in the trash", "status", "--exit-code")
	b.until("snapshots", "<bdi>1</bdi> snapshot<")

	undo := b.until("deletions", `href="([^"]+/do/undo[^"]+)"`) + "&run=1"
	b.ask(undo, url.Values{})
	b.until(undo, "You have undone the deletion")
	b.until("deletions", `(?s)Undone.*The trash is empty`)
	b.until("snapshots", doomed)
	s.Run(0, "restore", doomed, "--target", s.Path("back"))
	if got := s.Read(s.Path("back", snapshot.PathIn(s.Path("office", "prices.csv")))); got != "old" {
		t.Errorf("the snapshot that is back has %q", got)
	}
}

func TestTheWayBackCoversAllThatAnAttackHasTouched(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	fill := func(folder string, age time.Duration) {
		s.Must(os.MkdirAll(s.Path(folder), 0o700))
		for i := range 60 {
			file, then := s.Path(folder, fmt.Sprint("order-", i)), time.Now().Add(-age)
			s.Must(os.WriteFile(file, []byte(strings.Repeat(rand.Text(), 80)), 0o600))
			s.Must(os.Chtimes(file, then, then))
		}
	}
	const year = 365 * 24 * time.Hour
	backup := []string{"backup", s.Path("books"), s.Path("photos")}
	fill("books", year)
	fill("photos", time.Minute)
	s.Run(0, backup...)
	want := map[string]string{"books": s.Read(s.Path("books", "order-7")), "photos": s.Read(s.Path("photos", "order-7"))}
	fill("books", 0)
	fill("photos", 0)
	s.Run(0, backup...)

	b := open(s)
	defer b.stop()
	b.agreesWith("", "has suddenly lost", "status", "--exit-code")
	b.until("snapshots", `(?s)id="open-0".*after a sudden loss.*id="open-1"`)
	b.until("files?q=order-7", `(?s)books/order-7</bdi> <span class="mark bad">.*photos/order-7</bdi> <span class="mark bad">`)
	b.ask(b.until("", `href="([^"]+)">Bring the data back`), url.Values{"target": {s.Path("back")}})
	eventually(s, func() (bool, string) {
		page := b.ask("restore", nil)
		return strings.Contains(page, "The files are restored") && strings.Contains(page, "End this alarm"), page
	})
	for folder, text := range want {
		if s.Read(s.Path("back", snapshot.PathIn(s.Path(folder, "order-7")))) != text {
			t.Errorf("%s is not back", folder)
		}
	}
}

func TestDeletedFilesAreListedAndRestored(t *testing.T) {
	effort.Slow(t)
	t.Setenv(asProgram, "1")
	s := shoptest.New(t)
	s.Backup("till", "prices", []byte("bread"))
	s.Backup("till", "orders", []byte("rolls"))
	s.Must(os.Remove(s.Path("till", "prices")))
	s.Backup("till", "orders", []byte("more rolls"))

	b := open(s)
	defer b.stop()
	b.until("snapshots", `/deleted">Deleted files`)
	action := b.until("deleted", `(?s)href="([^"]+)">Restore them all.*till/prices</bdi>`)
	b.ask(action+"?run=1", url.Values{"target": {s.Path("back")}})
	back := s.Path("back", snapshot.PathIn(s.Path("till", "prices")))
	eventually(s, func() (bool, string) {
		text, err := os.ReadFile(back)
		return string(text) == "bread", fmt.Sprint(err)
	})
}

func TestAnOperatorSeesThatAShopHasStoppedBackingUp(t *testing.T) {
	effort.Slow(t)
	var ahead atomic.Int64
	clock := func(string) func() time.Time {
		return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	}
	net, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Capacity: 2 << 30, Closed: true, Clock: clock})
	s := &shoptest.Shop{TB: t, Net: net, Dir: t.TempDir()}
	s.Must(err)
	t.Cleanup(func() { s.Must(net.Down(context.Background())) })
	s.On("shop")
	s.Setenv(cli.EnvHome, net.Home("node-2"))
	s.Run(0, "vault", "create", "shop", "--kit", s.Path("kit"), "--yes")
	s.Backup("office", "prices.csv", []byte("bread,3"))

	s.On("operator")
	s.Setenv(cli.EnvHome, net.Home("node-1"))
	b := open(s, "--dir", net.NodeDir("node-1"))
	defer b.stop()
	const page = "../../node"
	b.until(page, `(?s)<bdi>4</bdi> of <bdi>4</bdi> operators can be reached.*on time`)
	ahead.Store(int64(5 * 24 * time.Hour))
	for _, name := range net.Names() {
		s.Must(net.Restart(t.Context(), name))
	}
	eventually(s, func() (bool, string) {
		ahead.Add(int64(2 * time.Second)) // a node judges only after some minutes of contact with the others
		shown := b.ask(page, nil)
		return strings.Contains(shown, `class="lead">These participants have stopped backing up: <bdi>op-2`), shown
	})
	b.agreesWith(page, "has stopped backing up", "network", "status", "--exit-code", "--dir", net.NodeDir("node-1"))
}

func TestAlarmsGoToAMailServerWithTLSAndALogin(t *testing.T) {
	effort.Slow(t)
	t.Setenv(asProgram, "1")
	const password, address = "open sesame", "anna@example.org"
	s, post := shoptest.New(t), mailtest.StartWithLogin(t, "shop@example.org", password)
	s.Backup("office", "prices.csv", []byte("bread,3"))
	file := filepath.Join(os.Getenv(cli.EnvHome), "holdfast.toml")
	s.Must(os.WriteFile(file, fmt.Appendf(nil, "[jobs.nightly]\npaths = [%q]\n", s.Path("office")), 0o600))
	b := open(s)
	defer b.stop()

	const page = "do/route?job=nightly&run=1"
	route := url.Values{"mail": {address}, "smtp": {post.Addr()}, "smtp-user": {"shop@example.org"}, "password": {"mistyped"}}
	b.ask(page, route)
	b.until(page, `(?s)The job has not been changed.*“Password”.*535`)
	route.Set("password", password)
	b.ask(page, route)
	b.until(page, "is changed")
	post.Await(t, address, "test message", 1)
	if strings.Contains(s.Read(file)+b.ask("do/route?job=nightly", nil), password) {
		t.Error("the jobs' file or the form shows the password")
	}

	s.Must(os.RemoveAll(s.Path("office")))
	b.ask("jobs", url.Values{"job": {"nightly"}})
	b.until("jobs", "The run has failed")
	post.Await(t, address, "nightly FAILED", 1)
	b.agreesWith("", "has failed", "status", "--exit-code")
}
