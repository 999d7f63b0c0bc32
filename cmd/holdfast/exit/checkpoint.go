package exit

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/remedy"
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
	again := words("the same command continues from it")
	id := ""
	if i.Last.Defined() {
		id = i.Last.Hex()[:8]
	}
	switch {
	case id == "":
		return explained{Interrupted, "interrupted before a checkpoint was made", words("run the same command again; the data of this run will be sent again")}
	case i.Kept:
		return explained{Interrupted, fmt.Sprintf("interrupted; checkpoint %s keeps what was placed", id), again}
	}
	return explained{Interrupted, fmt.Sprintf("interrupted; checkpoint %s keeps what was sent before it", id), again}
}

// withKept puts the hint about a checkpoint behind the cause's own.
func withKept(err error, e explained) explained {
	var c Checkpointed
	if !errors.As(err, &c) || e.Exit == Interrupted {
		return e
	}
	if e.Hint.Has(FixCause) {
		e.Hint = remedy.Plan{{Kind: FixCause, Text: "fix the cause and run the command again"}}
	}
	e.Hint = slices.Concat(e.Hint, words(c.hint()))
	return e
}
