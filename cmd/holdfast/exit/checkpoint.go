package exit

import (
	"errors"
	"fmt"

	"holdfast/vault/backuprun"
)

// Checkpointed is a backup that failed after it had made checkpoints.
type Checkpointed struct {
	Err  error
	Last string
}

func (c Checkpointed) Error() string { return c.Err.Error() }

func (c Checkpointed) Unwrap() error { return c.Err }

func (c Checkpointed) hint() string {
	return "checkpoint " + c.Last + " is kept, and the same command continues from it"
}

// interruptedBackup says what is left of a backup after Ctrl-C.
func interruptedBackup(i *backuprun.Interrupted) explained {
	const again = "the same command continues"
	id := ""
	if i.Last.Defined() {
		id = i.Last.Hex()[:8]
	}
	switch {
	case id == "":
		return explained{Interrupted, "interrupted before a checkpoint was made", "run the same command again; the data of this run will be sent again", nil}
	case i.Kept:
		return explained{Interrupted, fmt.Sprintf("interrupted; checkpoint %s keeps what was placed", id), again + " from it", nil}
	}
	return explained{Interrupted, fmt.Sprintf("interrupted; checkpoint %s keeps what was sent before it", id), again + " from it", nil}
}

// withKept puts the hint about a checkpoint behind the cause's own.
func withKept(err error, e explained) explained {
	var c Checkpointed
	if !errors.As(err, &c) || e.Exit == Interrupted {
		return e
	}
	if e.plan.Has(FixCause) {
		e.Hint = "fix the cause and run the command again"
	}
	e.Hint += "; " + c.hint()
	return e
}
