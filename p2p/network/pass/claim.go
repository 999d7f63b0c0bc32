package pass

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/rpc"
)

// probeLimit is how long a machine without a pass waits to hear whether a network is closed.
const probeLimit = 5 * time.Second

// Claim tells nodes that an owner's vaults are this machine's participant's. It returns nil once all
// have answered or timed out and one has the claim on disk; that one spreads it.
func (n *Network) Claim(ctx context.Context, h *p2p.Host, owner ident.PrivateKey, nodes []ident.PublicKey) error {
	if n.Self.IsZero() {
		return ErrNoPass
	}
	claim, err := network.SignClaim(n.ID, n.Self, ident.NewPrivateKey(n.pass.Seed), owner)
	if err != nil {
		return err
	}
	client := networkrpc.Over(h)
	errs := fan.Map(nodes, networkrpc.AtOnce, func(node ident.PublicKey) error {
		ctx, cancel := pace.Within(ctx, networkrpc.AskLimit)
		defer cancel()
		err := client.Claim(ctx, node, n.ID, claim)
		if errors.Is(err, network.ErrStranger) && n.List != nil { // the admission has not reached it yet
			if _, err = client.Exchange(ctx, node, n.List); err == nil {
				err = client.Claim(ctx, node, n.ID, claim)
			}
		}
		return err
	})
	if slices.Contains(errs, nil) {
		return nil
	}
	cause := p2p.ErrUnreachable
	for _, err := range errs {
		if !refusal(cause) {
			cause = err
		}
	}
	return fmt.Errorf("claim the vault in network %s: %w", n.Name, cause)
}

func refusal(err error) bool {
	var r *rpc.Refusal
	return errors.As(err, &r)
}

// ClaimNew claims the owner of a vault that is about to be created on some nodes, of which the first
// is a member. It fails only if the nodes refuse, or the network is closed and this machine has no
// pass. Other trouble is left to the requests that follow.
func ClaimNew(ctx context.Context, home string, h *p2p.Host, owner ident.PrivateKey, nodes []ident.PublicKey) error {
	n, err := Open(home)
	if err == nil && n.Name == h.Network() && !n.Self.IsZero() {
		if err := n.Claim(ctx, h, owner, nodes); refusal(err) {
			return err
		}
		return nil
	}
	if !isClosed(ctx, h, nodes[0]) {
		return nil
	}
	if err == nil || errors.Is(err, ErrNone) {
		err = ErrNoPass
	}
	return fmt.Errorf("network %s is closed: %w", h.Network(), err)
}

// IsNeeded reports whether a node's network is closed, and this machine has no pass for it.
func IsNeeded(ctx context.Context, home string, h *p2p.Host, node ident.PublicKey) bool {
	n, err := Open(home)
	hasPass := err == nil && n.Name == h.Network() && !n.Self.IsZero()
	return !hasPass && isClosed(ctx, h, node)
}

func isClosed(ctx context.Context, h *p2p.Host, node ident.PublicKey) bool {
	ctx, cancel := pace.Within(ctx, probeLimit)
	defer cancel()
	_, err := networkrpc.Over(h).About(ctx, node)
	return err == nil
}
