package mailrpc

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/rpc"
)

// Client asks members. It keeps no stream open, and is safe for concurrent use.
type Client struct{ Opener rpc.Opener }

// Over returns a client that asks through a host.
func Over(h *p2p.Host) Client { return Client{rpc.Over[p2p.Stream](h)} }

// ask sends nothing to a node that does not serve the protocol.
func (c Client) ask(ctx context.Context, node ident.PublicKey, r request) (a answer, serves bool, err error) {
	pool := rpc.PoolTo(c.Opener, node, Protocol, rpc.Limits{}, nil)
	defer pool.Close()
	err = pool.Do(ctx, func(call *rpc.Call) error {
		if err := call.Ask(refusals, r, &a); err != nil {
			return err
		}
		call.Settle()
		return nil
	})
	if errors.Is(err, p2p.ErrNotFound) {
		return answer{}, false, nil
	}
	return a, err == nil, err
}

// Call hands a member a guardian's signed call. The member has it on disk when it replies.
func (c Client) Call(ctx context.Context, node ident.PublicKey, call ident.Signed) (Reply, error) {
	a, serves, err := c.ask(ctx, node, request{Verb: verbCall, Call: call})
	switch {
	case errors.Is(err, ErrFull):
		return Reply{State: StateLimited}, nil
	case err != nil:
		return Reply{}, err
	case !serves:
		return Reply{State: StateOff}, nil
	}
	switch a.Reply.State {
	case StateOn, StateCode, StateLimited, StateFailing, StateNone:
		return a.Reply, nil
	}
	return Reply{}, fmt.Errorf("%w: unknown state", rpc.ErrProtocol)
}

// Offer is what a member says about mail in a vault.
type Offer struct {
	Mails bool              // its operator allows mail to guardians
	Told  []ident.PublicKey // the guardians that it would write to
}

// Told asks a member whom it would write to.
func (c Client) Told(ctx context.Context, node ident.PublicKey, vault ident.CID) (Offer, error) {
	a, serves, err := c.ask(ctx, node, request{Verb: verbTold, Vault: vault})
	return Offer{serves, a.Told}, err
}
