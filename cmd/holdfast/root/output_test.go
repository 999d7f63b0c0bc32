package root

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/prose"
)

type timesMessage struct {
	ID      string   `json:"id"`
	Started cli.Time `json:"started,omitzero"`
	Time    cli.Time `json:"time,omitzero"`
}

func (timesMessage) MessageType() string { return "snapshot" }

type filesMessage struct {
	messages.Status
	Files int `json:"files_done"`
}

// What another device says of the time costs no line.
func TestTimesThatJSONCannotSay(t *testing.T) {
	a, out, _ := clitest.New()
	a.Emit(timesMessage{"1", cli.Time(time.Unix(1<<50, 0).UTC()), cli.Time(time.Unix(0, 0).UTC())})
	if got := clitest.Lines(t, out); len(got) != 1 || got[0]["id"] != "1" || got[0]["started"] != nil || got[0]["time"] != "1970-01-01T00:00:00Z" {
		t.Errorf("%v", got)
	}
}

// An error is two lines for a person, and one for a machine; each on standard error.
func TestFail(t *testing.T) {
	cause := exit.WithHint(errors.New("two\nlines"), exit.Full, "make room")
	a, out, stderr := clitest.New()
	if code := a.Fail(cause); code != exit.Full.Code {
		t.Error(code)
	}
	if got := stderr.String(); got != "error: two; lines\nhint: make room\n" || out.Len() > 0 {
		t.Errorf("%q, %q", got, out)
	}
	a, out, stderr = clitest.New()
	a.JSON = true
	if code := a.Fail(cause); code != exit.Full.Code || out.Len() > 0 {
		t.Error(code, out)
	}
	got := clitest.Lines(t, stderr)
	detail, _ := got[0]["error"].(map[string]any)
	if len(got) != 1 || got[0]["message_type"] != "exit_error" || got[0]["code"] != float64(15) || detail["code"] != "E_FULL" || detail["class"] != "temporary" || detail["hint"] != "make room" {
		t.Errorf("%v", got)
	}
	a, _, stderr = clitest.New()
	a.Reported = true
	if code := a.Fail(cause); code != exit.Full.Code || stderr.Len() > 0 {
		t.Errorf("said again: %d, %q", code, stderr)
	}
}

// Whatever is wrong with a command line is a usage error, and an interruption is one
// of its own.
func TestExecuteRefusals(t *testing.T) {
	for _, line := range []string{"frobnicate", "node frobnicate", "node run --bogus", "node run extra --dir x", "testnet break --dir x kill", "node run --dir"} {
		a, out, stderr := clitest.New()
		if code := Execute(t.Context(), strings.Fields(line), a); code != exit.Usage.Code || out.Len() > 0 || !strings.HasPrefix(stderr.String(), "error: ") || strings.Count(stderr.String(), "\n") != 2 {
			t.Errorf("%s: %d, %q, %q", line, code, out, stderr)
		}
	}
	if e := exit.Explain(exit.InterruptedError{Err: context.Canceled}); e.Exit != exit.Interrupted {
		t.Error(e)
	}
}

// Every command has an example and a short line of help.
func TestHelp(t *testing.T) {
	a, _, _ := clitest.New()
	todo := newRoot(a).Commands()
	for len(todo) > 0 {
		c := todo[0]
		todo = append(todo[1:], c.Commands()...)
		if c.Short == "" || c.Example == "" {
			t.Errorf("%s has no help or no example", c.CommandPath())
		}
	}
}

func TestProgress(t *testing.T) {
	var done, total atomic.Int64
	done.Store(512 << 10)
	total.Store(1 << 20)
	stages := []progress.Stage{{Name: "read", Done: done.Load, Total: total.Load}, {Name: "place", Done: done.Load, Total: func() int64 { return 0 }}}
	a, out, stderr := clitest.New()
	p := progress.Start(t.Context(), a, stages, func(m messages.Status) cli.Message { return filesMessage{m, 3} })
	p.Show() // into a pipe
	p.Close()
	if got := stderr.String(); !strings.HasPrefix(got, "holdfast: read  50%  512 KiB / 1.00 MiB") || strings.Contains(got, "\x1b") || out.Len() > 0 {
		t.Errorf("%q, %q", got, out)
	}
	a, out, stderr = clitest.New()
	a.JSON = true
	p = progress.Start(t.Context(), a, stages, func(m messages.Status) cli.Message { return filesMessage{m, 3} })
	p.Stop()
	p.Wait.Wait()
	p.Show()
	p.Close()
	got := clitest.Lines(t, out)
	if len(got) != 1 || got[0]["percent_done"] != 0.5 || got[0]["bytes_placed"] != float64(512<<10) || got[0]["files_done"] != float64(3) || got[0]["stage"] != "read" || stderr.Len() > 0 {
		t.Errorf("%v, %q", got, stderr)
	}
}

func TestWrapWithoutAWidth(t *testing.T) {
	for width, want := range map[int]string{0: "every byte is safe", 10: "every byte\nis safe"} {
		if got := prose.Wrap("every byte is safe", width); got != want {
			t.Errorf("width %d: %q", width, got)
		}
	}
}
