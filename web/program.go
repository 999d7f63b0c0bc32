package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"time"

	"holdfast/vault/local"
)

// longLine is how much of a line of output is kept.
const longLine = 64 << 10

// runProgram runs this program with --json, and shows its progress and messages in a task. The arguments must
// hold no secret: other users can read them. It sends no signal: Ctrl-C reaches the child from the terminal,
// and a second signal would end a job before its after hook.
func (s *Server) runProgram(t *task, args ...string) error {
	return s.execute("", "", &output{task: t}, &output{task: t}, args)
}

func (s *Server) execute(vault, input string, out, errs *output, args []string) error {
	c := exec.Command(s.cfg.Program, append([]string{"--json"}, args...)...)
	c.Env = append(os.Environ(), local.EnvHome+"="+s.cfg.Home.Dir, local.EnvCache+"="+s.cfg.Home.Cache,
		local.EnvVault+"="+vault, "HOLDFAST_COMPAT=none")
	if input != "" {
		c.Stdin = strings.NewReader(input)
	}
	c.Stdout, c.Stderr, c.WaitDelay = out, errs, time.Second // a service that a hook has started may keep the pipes
	err := c.Run()
	out.flush()
	errs.flush()
	if errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return err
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

// message has the fields of docs/reference/json.md that a task shows.
type message struct {
	Type     string `json:"message_type"`
	Message  string `json:"message"`
	Done     int64  `json:"bytes_done"`
	Restored int64  `json:"bytes_restored"`
	Total    int64  `json:"total_bytes"`
	Error    struct {
		Hint string `json:"hint"`
	} `json:"error"`
}

func (o *output) flush() {
	line := bytes.TrimRight(o.line, "\r\n")
	o.line = nil
	var m message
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
	case m.Type == "status":
		o.task.change(func(v *taskView) { v.Done, v.Total = m.Done+m.Restored, m.Total })
	case m.Message != "":
		if o.task.log(m.Message); m.Error.Hint != "" {
			o.task.log(m.Error.Hint)
		}
	}
}
