package followrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/rpc"
)

// Client asks nodes. It keeps no stream open, and is safe for concurrent use.
type Client struct{ Opener rpc.Opener }

// Admissions returns what a node's operator has decided, and with circles those that the node tells.
func (c Client) Admissions(ctx context.Context, node ident.PublicKey, circles bool) (Admissions, error) {
	parts, err := c.ask(ctx, node, request{Verb: verbAdmissions, Circles: circles})
	if err != nil {
		return Admissions{}, err
	}
	var a Admissions
	if len(parts) != 1 || wire.Decode(parts[0], &a) != nil || !a.valid() {
		return Admissions{}, fmt.Errorf("%w: its admissions are missing or malformed", rpc.ErrProtocol)
	}
	return a, nil
}

// Due returns the steps that a member finds due in a vault; for the zero value, in all of its vaults. A node that
// lacks the verb refuses with rpc.ErrBadRequest.
func (c Client) Due(ctx context.Context, node ident.PublicKey, vault ident.CID) ([]DueStep, error) {
	parts, err := c.ask(ctx, node, request{Verb: verbDue, Vault: vault})
	if err != nil {
		return nil, err
	}
	var d dueSteps
	if len(parts) != 1 || wire.Decode(parts[0], &d) != nil || !d.valid() {
		return nil, fmt.Errorf("%w: its due steps are missing or malformed", rpc.ErrProtocol)
	}
	return d.Steps, nil
}

// Prepare has a node pull a ledger, and returns nil once it says that it can take a vote.
func (c Client) Prepare(ctx context.Context, node ident.PublicKey, p Progress) error {
	_, err := c.ask(ctx, node, request{Verb: verbPrepare, Progress: p})
	return err
}

// Changed tells a node that the admissions of this one's operator have changed.
func (c Client) Changed(ctx context.Context, node ident.PublicKey) error {
	_, err := c.ask(ctx, node, request{Verb: verbChanged})
	return err
}

// Leave hands a member a request to give up a vote.
func (c Client) Leave(ctx context.Context, node ident.PublicKey, vault ident.CID, leave ident.Signed) error {
	_, err := c.ask(ctx, node, request{Verb: verbLeave, Vault: vault, Leave: leave})
	return err
}

func (c Client) ask(ctx context.Context, node ident.PublicKey, r request) (parts [][]byte, err error) {
	pool := rpc.PoolTo(c.Opener, node, Protocol, rpc.Limits{}, nil)
	defer pool.Close()
	err = pool.Do(ctx, func(call *rpc.Call) (err error) {
		var a answer
		if err := call.Ask(refusals, r, &a); err != nil {
			return err
		}
		parts, err = call.Parts(a.Parts, rpc.Bounds{Count: 1, Each: maxAdmissions, Total: maxAdmissions})
		if err == nil {
			call.Settle()
		}
		return err
	})
	return parts, err
}
