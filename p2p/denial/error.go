package denial

import (
	"errors"
	"fmt"

	"holdfast/internal/remedy"
	"holdfast/p2p"
)

// Error says that too few nodes serve a vault, and that some of the others answer and refuse.
type Error struct {
	Text string
	Err  error // what it counts as; its text is not shown

	AllVotesLost bool // every member has said so
	SetBack      bool // the members answer, and show less than this machine has seen
}

func (e *Error) Error() string { return e.Text }
func (e *Error) Unwrap() error { return e.Err }

// Wrap wraps a cause and a kind that says that nodes are down. If a node has refused, the kind stays out of the text.
func Wrap(kind, cause error) error {
	both := fmt.Errorf("%w: %w", kind, cause)
	if In(cause) {
		return reworded{cause.Error(), both}
	}
	return both
}

// Of names the operator whose node has failed. A refusal gets the words of Reason.
func Of(operator string, err error) error {
	if reason := Reason(err); reason != "" {
		return reworded{operator + ": " + reason, err}
	}
	return fmt.Errorf("%s: %w", operator, err)
}

type reworded struct {
	text string
	err  error
}

func (r reworded) Error() string { return r.text }
func (r reworded) Unwrap() error { return r.err }

// HintAsk is the step for a refusal that only the node's operator can end.
func HintAsk() remedy.Remedy {
	return remedy.Stepf("ask the operators that refuse to run %v, and then try again", remedy.Command{"node", "doctor"})
}

// Next says what to do about an error for which In is true.
func Next(err error) remedy.Remedy {
	e, ok := errors.AsType[*Error](err)
	if ok && e.SetBack {
		return remedy.Stepf("ask the operators whether nodes are away or were restored from old images")
	}
	if ok && e.AllVotesLost {
		return remedy.Stepf("the nodes may have been set back to an older image; ask their operators for the newest disks, and read those with %v; further backups need a new vault",
			remedy.Command{"recover", "--offline", "--from", "DISK", "--phrase-file", "KIT", "--target", "DIR"})
	}
	if errors.Is(err, p2p.ErrNetwork) {
		return remedy.Stepf("the node belongs to another network: check its address, and the network's name")
	}
	return HintAsk()
}
