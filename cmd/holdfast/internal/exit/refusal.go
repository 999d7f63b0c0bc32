package exit

import (
	"errors"
	"slices"

	"holdfast/internal/vault/denial"
	"holdfast/p2p"
	"holdfast/vault/object"
	"holdfast/vault/poll"
)

// hintFor returns the hint of a cause. One that waits for nodes to come up does not help with a node that refuses.
func (c cause) hintFor(err error) string {
	awaitsNodes := []error{poll.ErrTooFewNodes, poll.ErrNoQuorum, poll.ErrUnsure, object.ErrTooFewHolders, object.ErrOutOfReach}
	switch {
	case !denial.In(err):
		return c.Hint
	case c.Err == poll.ErrNetwork, c.Err == p2p.ErrUnreachable:
		return denial.Next(err)
	case !slices.Contains(awaitsNodes, c.Err), denial.Silence(err):
		return c.Hint
	case errors.Is(err, poll.ErrNoQuorum):
		return "nothing was acknowledged; " + denial.Next(err)
	}
	return denial.Next(err)
}
