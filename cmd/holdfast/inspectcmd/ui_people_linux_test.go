//go:build slow

package inspectcmd_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/webpage/pagetest"
	"holdfast/testnet"
)

const (
	stepLimit  = 5 * time.Minute
	pressAgain = 10 * time.Second
)

// story is one browser, in which several people take turns.
type story struct {
	*testing.T
	b   *pagetest.Browser
	dir string

	retold bool // another test inspects these views
}

// person has a home, and a holdfast ui of their own.
type person struct {
	*story
	name, user, home, url string
	nodeDir               string
	stop                  func()
	pid                   int // of holdfast ui
}

// form is the values of fields by their names.
type form map[string]string

func (s *story) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *story) write(path string, data []byte) {
	s.must(os.MkdirAll(filepath.Dir(path), 0o700))
	s.must(os.WriteFile(path, data, 0o700))
}

// installProgram makes this test binary holdfast, beside a crontab that is a file and a systemd that is absent.
func (s *story) installProgram() {
	self, err := os.Executable()
	s.must(err)
	program, err := os.ReadFile(self)
	s.must(err)
	s.write(filepath.Join(s.dir, "bin", programName), program)
	s.write(filepath.Join(s.dir, "bin", "systemctl"), []byte("#!/bin/sh\n[ \"$3\" = cron.target ]\n"))
	s.write(filepath.Join(s.dir, "bin", "crontab"), []byte("#!/bin/sh\nif [ \"$1\" = -l ]; then cat \"$HOME/crontab\"; else cat >\"$HOME/crontab\"; fi\n"))
}

func (s *story) person(name string, wrapper ...string) *person {
	p := &person{story: s, name: name, user: filepath.Join(s.dir, "people", name)}
	p.home = filepath.Join(p.user, "holdfast")
	p.nodeDir = filepath.Join(p.home, "node")
	return p.start(wrapper...)
}

// operator is the person who runs a node of a test network.
func (s *story) operator(net *testnet.Network, node string) *person {
	p := &person{story: s, name: node, user: filepath.Join(s.dir, "people", node), home: net.Home(node), nodeDir: net.NodeDir(node)}
	return p.start()
}

// start runs holdfast ui, as the last arguments of a wrapper if there is one.
func (p *person) start(wrapper ...string) *person {
	s := p.story
	s.write(filepath.Join(p.user, "crontab"), nil)
	c := p.command("ui", "--no-open", "--language", "en", "--dir", p.nodeDir)
	if len(wrapper) > 0 {
		wrapped := exec.Command(wrapper[0], slices.Concat(wrapper[1:], c.Args)...)
		wrapped.Dir, wrapped.Env, wrapped.Stderr = c.Dir, c.Env, s.Output()
		c = wrapped
	}
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := c.StdoutPipe()
	s.must(err)
	s.must(c.Start())
	p.pid = c.Process.Pid
	p.stop = sync.OnceFunc(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // with what it has started
		_ = c.Wait()
		if _, err := os.Stat(p.nodeDir); err == nil && strings.HasPrefix(p.nodeDir, p.user) {
			if out, err := p.command("node", "service", "remove", "--dir", p.nodeDir).CombinedOutput(); err != nil {
				s.Errorf("stop the node: %v\n%s", err, out)
			}
		}
	})
	s.Cleanup(p.stop)
	line, err := bufio.NewReader(out).ReadString('\n')
	s.must(err)
	p.url = strings.TrimSpace(line)
	return p
}

func (p *person) command(args ...string) *exec.Cmd {
	bin := filepath.Join(p.dir, "bin")
	c := exec.Command(filepath.Join(bin, programName), args...)
	c.Dir, c.Env = p.dir, []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + p.user, "TMPDIR=" + os.TempDir(), cli.EnvHome + "=" + p.home, cli.EnvCache + "=" + filepath.Join(p.user, "cache"),
	}
	return c
}

// runs a command, again if the network is too slow for it.
func (p *person) runs(code int, args ...string) {
	p.Helper()
	p.eventually(func() bool {
		c := p.command(args...)
		out, _ := c.CombinedOutput()
		got := c.ProcessState.ExitCode()
		if got != code && got != 20 {
			p.Fatalf("%q: exit code %d\n%s", args, got, out)
		}
		return got == code
	})
}

func (p *person) losesTheMachine() {
	p.leave()
	p.stop()
	p.must(os.Rename(p.user, p.user+".lost"))
}

func (p *person) get(path string) string {
	answer, err := http.Get(p.url + path)
	p.must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	p.must(err)
	return string(body)
}

// opens a page, and waits for a text on the page that the address leads to.
func (p *person) opens(path, text string) {
	p.Helper()
	p.eventually(func() bool {
		return path != "" || strings.Contains(strings.NewReplacer("<bdi>", "", "</bdi>", "").Replace(p.get(path)), text)
	})
	p.b.Do("open "+path, chromedp.Navigate(p.url+path))
	p.sees(text)
}

// leave keeps the browser from asking a server that ends.
func (s *story) leave() { s.b.Do("leave", chromedp.Navigate("about:blank")) }

func (s *story) eventually(holds func() bool) {
	s.Helper()
	for end := time.Now().Add(stepLimit); !holds(); <-time.After(100 * time.Millisecond) {
		if time.Now().After(end) {
			s.Fatalf("the story does not go on; the page says: %s", pagetest.Eval[string](s.b, "document.body.textContent"))
		}
	}
}

func shows(text string) string { return fmt.Sprintf("!!document.body?.innerText.includes(%q)", text) }

func (s *story) sees(text string) {
	s.Helper()
	s.eventually(func() bool { return pagetest.Eval[bool](s.b, shows(text)) })
}

func (s *story) text(selector string) (text string) {
	s.Helper()
	s.eventually(func() bool {
		text = pagetest.Eval[string](s.b, fmt.Sprintf(`document.querySelector(%q)?.innerText ?? ""`, selector))
		return text != ""
	})
	return text
}

func (s *story) press(button string, values form, text string) {
	s.Helper()
	s.pressUntil(button, values, shows(text))
}

// pressUntil fills in a form and presses a button in one go, since the page renews itself. As a person would,
// it presses again if nothing is at work and the result is not there: a busy machine can miss a node.
func (s *story) pressUntil(button string, values form, result string) {
	s.Helper()
	fields, err := json.Marshal(values)
	s.must(err)
	press := fmt.Sprintf(`(() => {
  const b = document.querySelector(%q);
  if (!b?.checkVisibility() || document.querySelector(".outcome.still")) return false;
  for (const [name, value] of Object.entries(%s ?? {})) Object.assign(b.form.elements.namedItem(name), {value, checked: true});
  b.click ? b.click() : b.dispatchEvent(new MouseEvent("click"));
  return true;
})()`, button, fields)
	var pressed time.Time
	s.eventually(func() bool {
		if !pressed.IsZero() && pagetest.Eval[bool](s.b, result) {
			return true
		}
		again := time.Since(pressed) > pressAgain && (button == "#check" || pagetest.Eval[bool](s.b, `document.querySelector(".outcome:is(.bad, .watch)") != null`))
		if (pressed.IsZero() || again) && pagetest.Eval[bool](s.b, press) {
			if !pressed.IsZero() {
				s.Logf("%s is pressed again: %s", button, pagetest.Eval[string](s.b, `document.querySelector(".outcome")?.textContent ?? ""`))
			}
			pressed = time.Now()
		}
		return false
	})
}

// shoot holds the page to what every page must be, and leaves pictures in both languages if pagetest.Shots is set.
func (s *story) shoot(name string) {
	s.Helper()
	s.Log("view", name)
	if s.retold {
		return
	}
	s.b.Inspect()
	if os.Getenv(pagetest.Shots) == "" {
		return
	}
	s.b.Shoot("story-" + name)
	for _, tag := range []string{"zh-Hans", "en"} {
		answer, err := http.PostForm(pagetest.Eval[string](s.b, `document.querySelector("footer form").action`), map[string][]string{"language": {tag}})
		s.must(err)
		s.must(answer.Body.Close())
		s.b.Do("the language changes", chromedp.Reload())
		if tag != "en" {
			s.b.Inspect()
			s.b.Shoot("story-" + name + "-zh")
		}
	}
}
