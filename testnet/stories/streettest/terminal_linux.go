package streettest

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
)

// flushMark follows all that a command has written so far. Commands never print it on a terminal.
const flushMark = "\x00"

var (
	prompt   = regexp.MustCompile(`\S.*(:|\]) $`)
	controls = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]|\r`)
)

// Terminal is a terminal of the system, at which one shop after the other types. Virtual time stands still while a
// command waits for an answer, so the screen is read under the real clock.
type Terminal struct {
	screen, program *os.File
	flushed         chan struct{}

	mu     sync.Mutex
	shown  []byte
	answer Answerer
}

// Answerer returns the line that a person types. It runs under the real clock, and must not use the street.
type Answerer func(question string) string

// OpenTerminal must be called before Play.
func OpenTerminal(t *testing.T) *Terminal {
	t.Helper()
	screen, program := clitest.NewTerminal(t)
	const columns = 1000 // so that no sentence is wrapped
	if err := unix.IoctlSetWinsize(int(screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: columns}); err != nil {
		t.Fatal(err)
	}
	term := &Terminal{screen: screen, program: program, flushed: make(chan struct{})}
	go term.watch()
	return term
}

// watch ends when the test closes the terminal.
func (t *Terminal) watch() {
	buffer := make([]byte, 64<<10)
	for {
		n, err := t.screen.Read(buffer)
		if err != nil {
			return
		}
		t.show(bytes.ReplaceAll(buffer[:n], []byte(flushMark), nil))
		for range bytes.Count(buffer[:n], []byte(flushMark)) {
			t.flushed <- struct{}{}
		}
	}
}

// show adds text to the screen, and answers if that ends with a question.
func (t *Terminal) show(text []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.shown = append(t.shown, text...)
	line := controls.ReplaceAll(t.shown[bytes.LastIndexAny(t.shown, "\r\n")+1:], nil)
	if len(text) > 0 && prompt.Match(line) && t.isQuiet() {
		_, _ = t.screen.WriteString(t.answer(string(line)) + "\n") // it fails only when the test has ended
	}
}

// isQuiet tells a question from a line that has arrived in two parts.
func (t *Terminal) isQuiet() bool {
	const milliseconds = 20
	for {
		if n, err := unix.Poll([]unix.PollFd{{Fd: int32(t.screen.Fd()), Events: unix.POLLIN}}, milliseconds); err == nil {
			return n == 0
		}
	}
}

// Shown returns all that the present or last command has printed, with the answers.
func (t *Terminal) Shown() string {
	if _, err := t.program.WriteString(flushMark); err == nil {
		<-t.flushed
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return controls.ReplaceAllString(strings.ReplaceAll(string(t.shown), "\r\n", "\n"), "")
}

// TryAt is Try at a terminal. The result has the whole screen in Out.
func (s *Shop) TryAt(ctx context.Context, t *Terminal, answer Answerer, args ...string) Result {
	t.mu.Lock()
	t.shown, t.answer = nil, answer
	t.mu.Unlock()
	r := s.execute(ctx, &cli.App{In: t.program, Out: t.program, Err: t.program}, args)
	r.Out = t.Shown()
	return r
}
