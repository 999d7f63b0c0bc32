package site

import (
	"context"
	"errors"
	"time"

	"holdfast/node"
	"holdfast/node/participants"
	"holdfast/node/wayin"
	"holdfast/p2p/network/invitation"
)

// startWait is how long a node may take to appear that was started just before.
const startWait = 5 * time.Second

// Invitation is one that the site's node has made.
type Invitation struct {
	node.Invitation
	Scope Scope // of its addresses
	Shut  bool  // no other node gets through to the inviter
}

// Invite has the site's node make an invitation. A node that has just started first gets the time to find its relays.
func (s Site) Invite(ctx context.Context, t participants.Terms) (Invitation, error) {
	r, err := s.AwaitReach(ctx)
	tick, end := time.NewTicker(100*time.Millisecond), time.Now().Add(startWait)
	defer tick.Stop()
	for errors.Is(err, node.ErrNotRunning) && time.Now().Before(end) {
		select {
		case <-ctx.Done():
			return Invitation{}, ctx.Err()
		case <-tick.C:
			r, err = s.AwaitReach(ctx)
		}
	}
	if err != nil {
		return Invitation{}, err
	}
	s.learnAddrs(ctx)
	made, err := node.Invite(ctx, s.Dir, t)
	if err != nil {
		return Invitation{}, err
	}
	envelope, err := invitation.Open([]byte(made.Line))
	if err != nil {
		return Invitation{}, err
	}
	inv, err := envelope.Network()
	return Invitation{made, ScopeOf(inv.Addrs), r.State == string(wayin.Shut)}, err
}
