package shell

import (
	"context"
	"os"
	"os/exec"
	"time"
)

const (
	// tailLimit is how many bytes of a hook's output are kept for its Failure.
	tailLimit = 4 << 10
	// outputGrace is how long output is still read after a hook has ended: a service that it started may keep the pipe open.
	outputGrace = time.Second
)

// Hook is a script of one or more lines. It stops at the first line that fails. Any part of a pipeline
// fails it: otherwise `pg_dump | gzip` would pass an empty dump, and keep rules would delete the good ones.
type Hook struct {
	Text string
	Env  []string // besides the variables of this process
	Dir  string   // in which it runs; empty for the working folder of this process
}

// Failure is the error of a hook that has run.
type Failure struct {
	Err    error
	Script string // it may hold secrets
	Output string // the end of what it printed, unchecked
}

func (f Failure) Error() string { return f.Err.Error() }
func (f Failure) Unwrap() error { return f.Err }

// Run runs the hook. Its output goes to standard error; if that is closed or full, the hook does not notice.
func (h Hook) Run(ctx context.Context) error { return h.run(h.command(ctx, false), func(int) {}) }

// run calls started with the ID of the hook's process.
func (h Hook) run(c *exec.Cmd, started func(pid int)) error {
	defer OutliveOutput()()
	var out output
	c.Dir, c.Env = h.Dir, h.environment()
	read := connect(c, &out)
	err := c.Start()
	if err == nil {
		started(c.Process.Pid)
	}
	read(func() {
		if err == nil {
			err = c.Wait()
		}
	})
	if c.ProcessState != nil && c.ProcessState.Success() {
		return nil
	}
	return Failure{err, h.Text, string(out.tail)}
}

// environment has PWD, so that a shell names its folder as Dir does, also behind a link.
func (h Hook) environment() []string {
	env := os.Environ()
	if h.Dir != "" {
		env = append(env, "PWD="+h.Dir)
	}
	return append(env, h.Env...)
}

// output copies to standard error, keeps the end, and never fails.
type output struct{ tail []byte }

func (o *output) Write(p []byte) (int, error) {
	_, _ = os.Stderr.Write(p) // a lost log must not stop the hook
	o.tail = append(o.tail, p...)
	o.tail = o.tail[max(0, len(o.tail)-tailLimit):]
	return len(p), nil
}
