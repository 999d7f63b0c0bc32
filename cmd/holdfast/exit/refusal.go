package exit

import (
	"errors"

	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
)

// planFor returns the remedies for a cause. One that waits for nodes to come up does not help with a node that refuses.
func (c cause) planFor(err error) remedy.Plan {
	own := remedies()[c.Err]
	if own == nil {
		own = remedy.Plan{{Text: c.Hint, Destroys: kindOf(c.Err) == Lost}}
	}
	switch {
	case !denial.In(err):
		return own
	case c.Err == poll.ErrNetwork, c.Err == p2p.ErrUnreachable:
		return remedy.Plan{{Text: denial.Next(err)}}
	case !own.Has(AwaitQuorum), denial.Silence(err):
		return own
	case errors.Is(err, poll.ErrNoQuorum):
		return remedy.Plan{{Text: "nothing was acknowledged; " + denial.Next(err)}}
	}
	return remedy.Plan{{Text: denial.Next(err)}}
}
