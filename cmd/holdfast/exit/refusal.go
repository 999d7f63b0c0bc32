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
	own := c.Hint
	for i := range own {
		own[i].Destroys = own[i].Destroys || kindOf(c.Err) == Lost
	}
	switch {
	case !denial.In(err):
		return own
	case c.Err == poll.ErrNetwork, c.Err == p2p.ErrUnreachable:
		return remedy.Plan{denial.Next(err)}
	case !own.Has(AwaitQuorum), denial.Silence(err):
		return own
	case errors.Is(err, poll.ErrNoQuorum):
		return remedy.Plan{remedy.Stepf("nothing was acknowledged; %v", denial.Next(err))}
	}
	return remedy.Plan{denial.Next(err)}
}
