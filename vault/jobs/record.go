package jobs

import (
	"context"
	"errors"
	"time"
)

// ForRun returns the state with the setup of a run that begins, and whether its success counts. FileVault is
// the ID of the vault that the file chooses, empty if there is none; named says that the file names one.
//
// SPEC: A success in another vault than the file's ends no alarm and calls no ping URL
func (s State) ForRun(run Setup, fileVault string, named bool) (_ State, counts bool) {
	if fileVault == "" && !named { // a second vault has joined this machine
		fileVault = s.Vault
	}
	s.Setup = run
	if counts = fileVault == run.Vault || fileVault == "" && !named; !counts {
		s.Vault = fileVault
	}
	return s, counts
}

// Recording is the work of one run, and what its record needs.
type Recording struct {
	Counts   bool   // see State.ForRun
	Await    func() // waits for the network, which alarms need too; may be nil
	Work     func() error
	Describe func(error) Failure                // words a failure of Work
	Tell     func(context.Context, State) error // sends the state's alarm, if it has a new one
	Warn     func(error)                        // is told of what could not be stored or sent
	Now      func() time.Time                   // time.Now if nil
}

// Record does the work as a run of a job, and returns the job's new state and the work's error. A failure is
// always recorded, a success only if the run counts. Nothing but ErrRunning keeps the work from being done.
func (b Book) Record(ctx context.Context, s State, r Recording) (State, error) {
	now := r.Now
	if now == nil {
		now = time.Now
	}
	warn := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			r.Warn(err)
		}
	}
	run, err := b.Begin(s.Name, now())
	if errors.Is(err, ErrRunning) {
		running, unstored := b.Blocked(s.Name, now())
		running.Setup = s.Setup
		warn(unstored, r.Tell(ctx, running))
		return running, err
	}
	warn(err, b.SetSetup(s.Name, s.Setup))
	if r.Await != nil {
		r.Await()
	}
	if s.Log != nil {
		s = b.withLogAt(s, now())
	}
	before := s
	before.Since = now()      // this run makes up for any that was missed
	warn(r.Tell(ctx, before)) // a killed run, which this one would hide
	failed := unlessPanic(r.Work)
	s = b.withLogAt(s, now())
	s.Unread = nil
	run.runs.Cause = ""
	run.runs.DiskAdvice = ""
	switch {
	case failed != nil:
		words := r.Describe(failed)
		run.runs.Cause = causeOf(failed, words.ExitName)
		run.runs.DiskAdvice = Redact(words.DiskAdvice)
		s.Runs, err = run.End(s.Now, words.Text)
	case r.Counts:
		s.Runs, err = run.End(s.Now, "")
	default:
		s.Runs, err = run.Withdraw()
	}
	warn(err, r.Tell(context.WithoutCancel(ctx), s))
	return s, failed
}
