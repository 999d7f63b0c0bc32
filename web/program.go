package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"strings"
	"time"

	"holdfast/app/messages"
	"holdfast/vault/local"
)

// longLine is how much of a line of output is kept.
const longLine = 64 << 10

// execute runs this program with --json, and shows its progress and messages in a task. The arguments must
// hold no secret: other users can read them. It sends no signal: Ctrl-C reaches the child from the terminal,
// and a second signal would end a job before its after hook.
func (s *Server) execute(vault, input string, out *output, args []string) (transcript, error) {
	errs := &output{task: out.task, heard: transcript{}}
	out.heard = transcript{}
	c := exec.Command(s.cfg.Program, append([]string{"--json"}, args...)...)
	c.Env = append(os.Environ(), local.EnvHome+"="+s.cfg.Home.Dir, local.EnvCache+"="+s.cfg.Home.Cache,
		local.EnvVault+"="+vault, "HOLDFAST_COMPAT=none")
	if input != "" {
		c.Stdin = strings.NewReader(input)
	}
	c.Stdout, c.Stderr, c.WaitDelay = out, errs, time.Second // a service that a hook has started may keep the pipes
	out.task.change(func(v *taskView) { v.failure = "" })
	err := c.Run()
	out.flush()
	errs.flush()
	maps.Copy(out.heard, errs.heard)
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return out.heard, nil
	}
	out.task.change(func(v *taskView) { v.failure = cmp.Or(v.failure, err.Error()) })
	return out.heard, err
}

// output takes one stream of a command.
type output struct {
	task  *task
	line  []byte
	heard transcript                     // nil if none is kept
	each  func(kind string, line []byte) // gets every message; may be nil
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		if o.line = append(o.line, part[:min(len(part), longLine-len(o.line))]...); bytes.HasSuffix(part, []byte("\n")) {
			o.flush()
		}
	}
	return len(p), nil
}

func (o *output) flush() {
	line := bytes.TrimRight(o.line, "\r\n")
	o.line = nil
	var m messages.Head
	foreign := json.Unmarshal(line, &m) != nil || m.Type == ""
	if !foreign && o.heard != nil && (len(o.heard) < mostTypes || o.heard[m.Type] != nil) {
		o.heard[m.Type] = line
	}
	if !foreign && o.each != nil {
		o.each(m.Type, line)
	}
	switch {
	case len(line) == 0:
	case foreign: // from a hook
		o.task.log(string(line))
	default:
		o.task.hear(m, transcript{m.Type: line})
	}
}

// hear shows one message of a command as the terminal would.
func (t *task) hear(head messages.Head, one transcript) {
	if m := decoded[messages.RestoreStatus](one); m != nil {
		t.change(func(v *taskView) { v.Done, v.Total = m.BytesDone+m.BytesRestored, m.TotalBytes })
	} else if m := decoded[messages.Warning](one); m != nil {
		t.warn(m.Kind, m.Message)
	} else if m := decoded[messages.Unread](one); m != nil {
		t.warn(messages.WarnUnread, m.Text+": "+m.Error.Message)
	} else if m := decoded[messages.NextStep](one); m != nil {
		t.change(func(v *taskView) { v.steps = append(v.steps, *m) })
	} else if m := decoded[messages.Failure](one); m != nil {
		if t.isRefused(*m) { // the hint is about the command line
			t.log(m.Reason())
		} else {
			t.log(m.Message)
			t.log(m.Error.Hint)
		}
		t.change(func(v *taskView) { v.failure = m.Message })
	} else {
		t.log(head.Message)
	}
}
