//go:build slow

package setupcmd_test

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
)

// onScreen runs a command on a terminal of 80 columns. Warnings are left out: a loaded machine may cause any.
func (s *street) onScreen(t *testing.T, args ...string) (code int, text string) {
	screen, program := clitest.NewTerminal(t)
	s.Must(unix.IoctlSetWinsize(int(program.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	shown := make(chan []byte)
	go func() {
		p, _ := io.ReadAll(screen) // it ends with an error when the other side is closed
		shown <- p
	}()
	code = root.Execute(t.Context(), args, &cli.App{In: program, Out: program, Err: program})
	s.Must(program.Close())
	text = strings.ReplaceAll(string(<-shown), "\r\n", "\n")
	t.Logf("$ holdfast %s\n%s", strings.Join(args, " "), text)
	if strings.Contains(text, "notify route") {
		t.Error("a warning repeats what setup says")
	}
	return code, regexp.MustCompile(`warning: .*\n(  .*\n)*`).ReplaceAllString(text, "")
}

// beginner goes from setup to a deletion that is vetoed, and one that is carried out and undone.
func beginner(t *testing.T, s *street) {
	plain := func(text string) string {
		t.Helper()
		if words := clitest.Jargon(text); len(words) > 0 {
			t.Errorf("%q in:\n%s", words, text)
		}
		return text
	}
	run := func(want int, args ...string) string {
		t.Helper()
		code, text := s.onScreen(t, args...)
		if code != want {
			t.Fatalf("%q: exit code %d, not %d", args, code, want)
		}
		return plain(text)
	}
	// A node may be slow, and repair and approvals take time.
	until := func(pattern string, args ...string) string {
		t.Helper()
		tick, end := time.NewTicker(200*time.Millisecond), time.Now().Add(4*time.Minute)
		defer tick.Stop()
		for ; ; <-tick.C {
			if _, text := s.onScreen(t, args...); regexp.MustCompile(pattern).MatchString(text) {
				return plain(text)
			}
			if time.Now().After(end) {
				t.Fatalf("%q never prints %q", args, pattern)
			}
		}
	}
	anna, ben := s.Path("first-anna"), s.Path("first-ben")
	s.Run(0, "guardian", "init", "--key", anna, "--name", "Anna")
	s.Run(0, "guardian", "init", "--key", ben, "--name", "Ben")
	run(0, "setup", s.files, "--yes", "--scheduler", "cron", "--guardian", anna+".pub", "--guardian", ben+".pub", "--retention", "0s", "--cooling-off", "0s")
	const mostLines = 8 + 1 // the test's nodes are on this machine, which has a note of its own
	if text := until(`^all nodes on this machine: vault shop is whole`, "status"); strings.Count(text, "\n") > mostLines {
		t.Errorf("a healthy status is long:\n%s", text)
	}
	first := until(`^[0-9a-f]{8} `, "snapshots")[:8]
	run(0, "backup", s.files)
	forget := []string{"forget", first, "--apply", "--reason", "old test"}
	run(0, "forget", first)
	s.Has(run(14, forget...), "waiting: ")
	until(`^ATTENTION: machine (?s:.*)holdfast guardian veto(?s:.*)\nall nodes on this machine: vault shop is whole`, "status")
	run(0, "snapshots")
	run(0, "guardian", "requests", "--key", anna)
	run(0, "guardian", "veto", "--key", anna)
	run(14, forget...)
	run(0, "guardian", "approve", "--key", anna, "--yes")
	run(0, "guardian", "approve", "--key", ben, "--yes")
	until("moved 1 snapshot to the trash", forget...)
	s.Has(run(0, "trash", "list"), first)
	run(0, "trash", "undo", first)
}
