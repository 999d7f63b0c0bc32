//go:build slow

package scenario

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/dev/ptytest"
)

// This file holds a person at a terminal, who types a command and answers its questions.

// sitting is one command on a terminal. It is typed again while it ends with a temporary error.
type sitting struct {
	interrupt func() // presses Ctrl-C
	ended     chan struct{}
	last      answer // valid once ended is closed

	mu    sync.Mutex
	shown []byte // by all tries
}

// sit starts a command, which ends with the test at the latest.
func (m *till) sit(args ...string) *sitting {
	ctx, cancel := context.WithTimeout(m.t.Context(), longest)
	s := &sitting{interrupt: cancel, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		const belowTarget, busy, noNetwork, outOfReach = 4, 11, 20, 21
		s.last = m.tryUntil(func(a answer) bool {
			return ctx.Err() != nil || !slices.Contains([]int{belowTarget, busy, noNetwork, outOfReach}, a.code)
		}, func() answer { return s.try(ctx, m, args) })
	}()
	m.t.Cleanup(func() { cancel(); <-s.ended })
	return s
}

func (s *sitting) try(ctx context.Context, m *till, args []string) answer {
	screen, line, err := ptytest.Open()
	if err != nil {
		return m.answer(args, nil, err.Error())
	}
	defer screen.Close()
	c := m.command(ctx, program, args...)
	c.Stdin, c.Stdout, c.Stderr = line, line, line
	c.Cancel, c.WaitDelay = func() error { return c.Process.Signal(os.Interrupt) }, time.Minute
	err = m.host.Start(c)
	line.Close()
	if err != nil {
		return m.answer(args, nil, err.Error())
	}
	out := s.converse(screen, m.words)
	_ = c.Wait() // the exit code says more
	return m.answer(args, c.ProcessState, out)
}

// converse reads until the program has ended. A question gets yes or match where that must be typed, the words where
// it hides what is typed, and otherwise Enter.
func (s *sitting) converse(screen io.ReadWriter, words string) string {
	var out string
	for p := make([]byte, 1<<16); ; {
		n, err := screen.Read(p)
		if err != nil {
			return plain(out)
		}
		out += string(p[:n])
		s.mu.Lock()
		s.shown = append(s.shown, p[:n]...)
		s.mu.Unlock()
		question := out[strings.LastIndexAny(out, "\r\n")+1:]
		switch {
		case strings.HasSuffix(out, "(nothing is shown):\r\n"):
			fmt.Fprintln(screen, words)
		case !strings.HasSuffix(question, ": "):
		case strings.Contains(question, "Type match"):
			fmt.Fprintln(screen, "match")
		case strings.Contains(question, "Type yes"):
			fmt.Fprintln(screen, "yes")
		default:
			fmt.Fprintln(screen)
		}
	}
}

// screen is all that the command has shown so far.
func (s *sitting) screen() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return plain(string(s.shown))
}

func (s *sitting) isOver() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

var escapes = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// plain turns what progress bars overwrite into lines of their own.
func plain(screen string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(escapes.ReplaceAllString(screen, ""))
}
