package access

import (
	"errors"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/poll"
)

// WithBootstrapHint gives the next step if a kit or the guardians' shares have led to no node. The usual one,
// network mend, needs a machine that has the vault already.
func WithBootstrapHint(err error) error {
	reachedNone := errors.Is(err, poll.ErrNetwork) || errors.Is(err, p2p.ErrUnreachable)
	if !reachedNone || errors.As(err, new(remedy.Error)) || exit.Explain(err).Exit != exit.Network {
		return err
	}
	return exit.WithRemedy(err, exit.Network,
		remedy.Stepf("check this machine's connection"),
		remedy.Stepf("ask any operator for the line of %v, and add --bootstrap LINE", remedy.Command{"node", "address"}).When("if the nodes have moved or were replaced"))
}
