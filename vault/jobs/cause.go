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

// causeOf is empty for a success.
func (r Recording) causeOf(failure error) Cause {
	switch {
	case errors.Is(failure, ErrTimeout):
		return CauseTimeout
	case errors.Is(failure, ErrHook):
		return CauseHook
	case failure == nil, r.ExitName == nil:
		return ""
	}
	return Cause(r.ExitName(failure))
}
