package jobrun

import (
	"fmt"

	"holdfast/app/messages"
	"holdfast/vault/jobs"
)

// Event is one of the types below.
type Event interface{ event() }

// Warning is what a person should know although the run goes on. Its text or its error may be missing.
type Warning struct {
	Kind messages.WarningKind
	Text string
	Err  error
}

// Notice says what the runner does, or waits for.
type Notice struct{ Text string }

// Began comes before a job's first hook.
type Began struct{ Job jobs.Job }

// Succeeded comes when a run without a failure is recorded, before its off-site copies follow.
type Succeeded struct{ State jobs.State }

// Copying comes before the off-site copies of a vault follow a run.
type Copying struct{}

// Ended is the last event of a recorded run.
type Ended struct {
	State jobs.State
	Err   error
}

// Listed has the jobs as the hourly check has found them.
type Listed struct{ States []jobs.State }

func (Warning) event()   {}
func (Notice) event()    {}
func (Began) event()     {}
func (Succeeded) event() {}
func (Copying) event()   {}
func (Ended) event()     {}
func (Listed) event()    {}

func (r Runner) say(format string, args ...any) { r.Events(Notice{fmt.Sprintf(format, args...)}) }

func (r Runner) warn(format string, args ...any) {
	r.Events(Warning{Text: fmt.Sprintf(format, args...)})
}

// warnOf does nothing if err is nil.
func (r Runner) warnOf(subject string, err error) {
	if err != nil {
		r.Events(Warning{Text: subject, Err: err})
	}
}
