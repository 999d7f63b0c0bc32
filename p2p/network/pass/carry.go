package pass

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/network"
)

// ErrOtherPass says that a home keeps its own place in a network, and takes no other.
var ErrOtherPass = errors.New("this machine has already joined a network by itself")

// Export returns the pass for [Import] on another machine. It is secret.
func (n *Network) Export() ([]byte, error) { return wire.Encode(n.pass) }

// Import gives a home the exported pass of a participant in a list. A home that is that participant already stays as it is.
func Import(home string, exported []byte, l *network.List, participant ident.PublicKey, addrs []string) error {
	p := Pending{home: home}
	if err := wire.DecodeVersion(exported, fileVersion, &p.file); err != nil {
		return fmt.Errorf("read the pass: %w", err)
	}
	if p.file.Network != l.ID() || p.file.Participant != participant {
		return errors.New("the pass is that of another participant")
	}
	switch own, err := Open(home); {
	case errors.Is(err, ErrNone):
	case err != nil:
		return err
	case own.ID == l.ID() && own.Self == participant:
		return nil
	case own.ID != l.ID() || !own.Self.IsZero():
		return ErrOtherPass
	}
	_, err := p.Finish(l, participant, addrs)
	return err
}
