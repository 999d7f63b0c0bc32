package jobs

import "errors"

// Cause is the kind of a run's failure: one of these, or else the name of the run's exit code.
type Cause string

// The causes that have no exit code of their own.
const (
	CauseHook    Cause = "hook"
	CauseTimeout Cause = "timeout"
	CauseKilled  Cause = "killed"
)

// Failure is what the record of a run keeps of its error. Only the text is required.
type Failure struct{ Text, DiskAdvice, ExitName string }

func causeOf(failure error, exitName string) Cause {
	switch {
	case errors.Is(failure, ErrTimeout):
		return CauseTimeout
	case errors.Is(failure, ErrHook):
		return CauseHook
	}
	return Cause(exitName)
}
