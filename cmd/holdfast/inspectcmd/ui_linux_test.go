//go:build slow

package inspectcmd_test

import (
	"bytes"
	"context"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
)

// asProgram makes the test binary the program, which the page starts for a job.
const asProgram = "HOLDFAST_TEST_AS_PROGRAM"

// programName does the same for a copy of the test binary, also without an environment.
const programName = "holdfast"

func TestMain(m *testing.M) {
	effort.Patient()
	if os.Getenv(asProgram) != "" || filepath.Base(os.Args[0]) == programName {
		os.Exit(root.Main())
	}
	os.Exit(m.Run())
}

// tab is a running holdfast ui, as its browser sees it.
type tab struct {
	*shoptest.Shop
	url  *url.URL // of the vault
	stop func()
}

func eventually(s *shoptest.Shop, holds func() (bool, string)) {
	s.Helper()
	for end := time.Now().Add(3 * time.Minute); ; <-time.After(50 * time.Millisecond) {
		if ok, what := holds(); ok {
			return
		} else if time.Now().After(end) {
			s.Fatal(what)
		}
	}
}

// open runs ui with a browser that only notes its arguments, and follows the file that it is given.
func open(s *shoptest.Shop, flags ...string) tab {
	bin := s.TempDir()
	noted := filepath.Join(bin, "arguments")
	s.Must(os.WriteFile(filepath.Join(bin, "xdg-open"), fmt.Appendf(nil, "#!/bin/sh\necho \"$@\" > %q\n", noted), 0o700))
	s.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	ctx, cancel := context.WithCancel(context.Background())
	a, out, errs := clitest.New()
	var running sync.WaitGroup
	code, file := 0, []byte(nil)
	running.Go(func() { code = root.Execute(ctx, append([]string{"ui", "--dir", bin}, flags...), a) })
	s.Cleanup(func() { cancel(); running.Wait() })
	eventually(s, func() (bool, string) {
		file, _ = os.ReadFile(noted)
		return bytes.HasSuffix(file, []byte("\n")), "no browser was started"
	})
	name := strings.TrimSpace(string(file))
	address := regexp.MustCompile(`http://[^"]+`).FindString(s.Read(name))
	u, err := url.Parse(address + "vault/shop/")
	s.Must(err)
	if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 || strings.Contains(name, strings.Split(u.Path, "/")[1]) {
		s.Errorf("other users can learn the secret from %s: %v, %v", name, info, err)
	}
	return tab{s, u, func() {
		cancel()
		running.Wait()
		if _, err := os.Stat(name); code != 0 || out.String() != address+"\n" || err == nil {
			s.Errorf("exit code %d, or its file stays: %s%s", code, out, errs)
		}
	}}
}

// ask gets a page, or posts a form if there is one.
func (b tab) ask(ref string, form url.Values) string {
	u, err := b.url.Parse(ref)
	b.Must(err)
	var answer *http.Response
	if form == nil {
		answer, err = http.Get(u.String())
	} else {
		answer, err = http.PostForm(u.String(), form)
	}
	b.Must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	b.Must(err)
	return string(body)
}

// until waits for a page to match, and returns the last group.
func (b tab) until(ref, pattern string) string {
	b.Helper()
	var found []string
	eventually(b.Shop, func() (bool, string) {
		page := b.ask(ref, nil)
		if found = regexp.MustCompile(pattern).FindStringSubmatch(page); found == nil && !strings.Contains(page, "Checking…") {
			b.ask("check", url.Values{}) // a check of a busy machine can miss a node
		}
		return found != nil, fmt.Sprintf("%s never has %s:\n%.6000s", ref, pattern, page)
	})
	return html.UnescapeString(found[len(found)-1])
}

func TestThePageOnRealNodes(t *testing.T) {
	effort.Slow(t)
	t.Setenv(asProgram, "1")
	s := shoptest.New(t)
	s.Run(64, "ui", "--no-open", "--listen", "0.0.0.0:0")
	s.Run(64, "ui", "--no-open", "--language", "xx")
	b := open(s)
	b.until("", "has no backup yet")

	s.Backup("office", "prices.csv", []byte("old")) // while the page is open
	s.Must(os.WriteFile(s.Path("office", "prices.csv"), []byte("newer"), 0o600))
	s.Must(os.WriteFile(filepath.Join(os.Getenv(cli.EnvHome), "holdfast.toml"), fmt.Appendf(nil, "[jobs.nightly]\npaths = [%q]\nhost = 'office'\nbefore = 'echo hook says hello'\n", s.Path("office")), 0o600))
	b.ask("jobs", url.Values{"job": {"nightly"}})
	b.until("jobs", `(?s)The run has succeeded.*hook says hello`)
	b.until("", `(?s)Your backups survive the loss.*class="(several|whole)" x`)

	lose := url.Values{}
	for i := range 4 {
		lose.Add("lose", b.until("", fmt.Sprintf(`id="lose-%d"[^>]* value="([^"]+)"`, i)))
	}
	b.until("?lose="+lose.Get("lose"), "every backup could still be restored")
	b.until("?"+lose.Encode(), "<bdi>2</bdi> of <bdi>2</bdi> snapshots would be lost")

	b.until("snapshots", `id="open-1"`)
	versions := b.until("files?q=PRICES", `href="([^"]+/versions[^"]+)"`)
	if got := b.ask(b.until(versions, `(?s)Version <bdi>1<.*?href="([^"]+/download[^"]+)"`), nil); got != "old" {
		t.Errorf("the first version is %q", got)
	}
	b.ask(b.until(versions, `href="([^"]+/restore[^"]+)"`), url.Values{"target": {s.Path("new", "folder")}})
	if b.until("restore", "The files are restored"); s.Read(s.Path("new", "folder", "prices.csv")) != "newer" {
		t.Error("the restored file differs")
	}

	first := b.until("snapshots", `(?s)id="open-1".*?class="mono soft">(\w+)<`)
	s.Run(0, "forget", first, "--apply", "--phrase-file", s.Kit, "--reason", "a test")
	b.until("deletions", `(?s)a test.*class="now" aria-current="step".*In the trash.*`+first)
	b.until("", "snapshot was deleted, and is in the trash")
	b.until("", `(?s)class="events".*holdfast trash undo`)
	s.Run(0, "news", "--seen")
	b.until("", `(?s)id="verdict" data-live class="hero partly".*id="news" data-live></div>`)
	b.stop()

	s.On("till")
	s.Run(0, "vault", "join", "--phrase-file", s.Kit, "--name", "shop", "--rights", "append", "--device", "till", "--bootstrap", s.Net.Bootstrap()[0])
	b = open(s)
	b.until("snapshots", "may not read backups")
	b.until("people", "cannot read them")
	if page := b.ask("", nil); strings.Contains(page, s.Path("office")) {
		t.Errorf("an append device sees paths:\n%s", page)
	}
	b.stop()

	s.On("first")
	s.Must(s.Net.Down(t.Context()))
	b = open(s)
	if page := b.ask("", nil); !strings.Contains(page, s.Path("office")) || !strings.Contains(page, "Out of date") || strings.Contains(page, "Your backups survive the loss") {
		t.Errorf("the first view without a network:\n%s", page)
	}
	b.stop()
}
