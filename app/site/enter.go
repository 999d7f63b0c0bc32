package site

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/system/sockets"
	"holdfast/internal/typed"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
)

// ErrOtherParticipant refuses an invitation before it is used up for the wrong participant.
var ErrOtherParticipant = errkind.New(errkind.Invalid, "the invitation is not for this machine")

// Offer describes a node to make. Only Start counts if the folder holds the node already.
type Offer struct {
	// Config needs Capacity. Network and Bootstrap are filled in; Zone and Listen have the defaults of identity.Begin.
	Config nodeconfig.Config

	// OperatorKey is the key file of an operator that exists. If empty, Site.OperatorKey is used or made.
	OperatorKey string

	// Start makes the node in a folder run, and returns once it answers. Nil leaves the start to the caller.
	Start func(ctx context.Context, dir string) error

	// Approve is as participants.NewNode.Approve.
	Approve func(inviter networkrpc.About) error

	// Now dates the node's certificate and a new network. Nil stands for the system's clock.
	Now func() time.Time
}

func (o Offer) now() time.Time {
	if o.Now == nil {
		return time.Now()
	}
	return o.Now()
}

// Entered is a machine that takes part in a network.
type Entered struct {
	List *network.List
	Self network.Participant

	// The rest is zero for a merchant.
	Again       bool              // the node existed before
	Config      nodeconfig.Config // its capacity is below the offer if the disk has less room
	OperatorKey string            // the file; empty if it has been put away
	Running     *Reach            // nil if the node was not started
}

// Found makes a closed network with this machine's node as its first. It can be repeated, and leaves nothing
// behind if it fails before the network exists. If only the start fails, Entered is valid beside the error.
func (s Site) Found(ctx context.Context, name, operator string, o Offer) (Entered, error) {
	if own, err := pass.Open(s.Home); err == nil && (own.Name != name || !s.hasNode()) {
		return Entered{}, alreadyIn(s.Home, own.Name)
	}
	o.Config.Network = name
	return s.enter(ctx, operator, o, func(n participants.NewNode) (*pass.Network, error) { return participants.Found(s.Home, n, o.now()) })
}

// Join redeems an invitation; a merchant's needs no offer, and makes no node. It can be repeated, and leaves nothing
// behind if it is refused. After participants.ErrUnfinished the keys stay, since only they can finish. If only the start
// fails, Entered is valid beside the error.
func (s Site) Join(ctx context.Context, inv invitation.Network, o Offer) (Entered, error) {
	if err := s.checkHome(inv); err != nil {
		return Entered{}, err
	}
	if inv.Kind == invitation.Merchant {
		n, err := participants.Redeem(ctx, s.Home, inv, nil)
		if err != nil {
			return Entered{}, err
		}
		return enteredOf(n), nil
	}
	o.Config.Network = inv.Network
	return s.enter(ctx, inv.Name, o, func(n participants.NewNode) (*pass.Network, error) {
		n.Approve = o.Approve
		return participants.Redeem(ctx, s.Home, inv, &n)
	})
}

// checkHome keeps a merchant's pass from replacing an operator's.
func (s Site) checkHome(inv invitation.Network) error {
	own, err := pass.Open(s.Home)
	switch {
	case err != nil: // Redeem judges the cause
		return nil
	case invitation.TagOf(own.ID) != inv.Tag:
		return alreadyIn(s.Home, own.Name)
	case inv.Kind != invitation.Merchant || own.List == nil:
		return nil
	}
	if p, ok := own.List.Participant(own.Self); ok && p.State != network.Removed && (p.Votes() || typed.Place(p.Name) != typed.Place(inv.Name)) {
		return fmt.Errorf("%w: it invites the merchant %q, and %s takes part as %q", ErrOtherParticipant, inv.Name, s.Home, p.Name)
	}
	return nil
}

func alreadyIn(folder, name string) error {
	return fmt.Errorf("%w: %s is in network %s", participants.ErrOtherNetwork, folder, name)
}

func enteredOf(n *pass.Network) Entered {
	self, _ := n.List.Participant(n.Self)
	return Entered{List: n.List, Self: self}
}

// admitter has a network admit a node.
type admitter func(participants.NewNode) (*pass.Network, error)

func (s Site) enter(ctx context.Context, name string, o Offer, admit admitter) (e Entered, err error) {
	key := s.OperatorKey()
	if o.OperatorKey != "" { // a second node has its operator's name, whatever the invitation calls it
		key = o.OperatorKey
		if _, name, err = identity.ReadKeyFile(key, identity.OperatorKey); err != nil {
			return e, err
		}
	}
	var n *pass.Network
	again := s.hasNode()
	if again {
		n, err = s.admitAgain(name, o.Config.Network, admit)
	} else {
		n, err = s.admitNew(sockets.Of(ctx), identity.DraftConfig{Dir: s.Dir, OperatorKey: key, Name: name, Config: o.Config, Now: o.now}, admit)
	}
	if err != nil {
		return e, err
	}
	e = enteredOf(n)
	e.Again = again
	if _, away := os.Lstat(key); away == nil {
		e.OperatorKey = key
	}
	if e.Config, err = nodeconfig.ReadConfig(s.Dir); err != nil {
		return e, err
	}
	e.Running, err = s.start(ctx, o)
	return e, err
}

func (s Site) admitNew(m sockets.Machine, c identity.DraftConfig, admit admitter) (n *pass.Network, err error) {
	if c.Config.Capacity, err = fitDisk(s.Dir, c.Config.Capacity); err != nil {
		return nil, err
	}
	d, err := identity.Begin(c)
	if err != nil {
		return nil, err
	}
	if err = checkPorts(m, d.Config.Listen); err == nil {
		n, err = admit(participants.NewNode{Dir: s.Dir, Key: d.Node, Cert: d.Signed, Save: func(bootstrap []string) error {
			d.Config.Bootstrap = bootstrap
			return d.Commit()
		}})
	}
	if errors.Is(err, participants.ErrUnfinished) {
		return nil, errors.Join(err, d.Keep())
	}
	return n, errors.Join(err, d.Discard())
}

// admitAgain repeats the admission with the keys of the node in the folder. It closes no node of an open network.
func (s Site) admitAgain(name, networkName string, admit admitter) (*pass.Network, error) {
	keys, err := identity.ReadKeys(s.Dir)
	switch {
	case err != nil:
		return nil, err
	case !participants.Closed(s.Dir):
		return nil, fmt.Errorf("%w: %s belongs to the open network %s", identity.ErrNodeExists, s.Dir, keys.Cert.Network)
	case keys.Cert.Network != networkName:
		return nil, alreadyIn(s.Dir, keys.Cert.Network)
	case typed.Name(keys.Cert.Name) != typed.Name(name):
		return nil, fmt.Errorf("%w: the node in %s belongs to %q, not to %q", ErrOtherParticipant, s.Dir, keys.Cert.Name, name)
	}
	return admit(participants.NewNode{Dir: s.Dir, Key: keys.Node, Cert: keys.Signed})
}

// start returns nil if the node is left to the caller, and does not run.
func (s Site) start(ctx context.Context, o Offer) (*Reach, error) {
	if o.Start != nil {
		if err := o.Start(ctx, s.Dir); err != nil {
			return nil, err
		}
	} else if _, stopped := node.Ask(ctx, s.Dir); stopped != nil {
		return nil, nodehost.HandOver(s.Dir)
	}
	r, err := s.AwaitReach(ctx)
	if err != nil {
		return nil, err
	}
	s.learnAddrs(ctx)
	return &r, nil
}
