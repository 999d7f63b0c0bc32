package pass

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/fan"
	"holdfast/p2p"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/rpc"
)

// refusedError counts as p2p.ErrUnreachable, but says that a node has answered, and why it has refused.
type refusedError struct {
	network string
	refusal *rpc.Refusal
}

func (e refusedError) Error() string {
	return fmt.Sprintf("a node of network %s answers but refuses to send the list of participants: %s", e.network, e.refusal.Reason())
}

func (e refusedError) Unwrap() []error { return []error{p2p.ErrUnreachable, e.refusal} }

// whyNoList asks some nodes that have answered a greeting for their reason.
func (n *Network) whyNoList(ctx context.Context, h *p2p.Host) error {
	greeted := h.Greeted()
	errs := fan.Map(greeted[:min(len(greeted), networkrpc.AtOnce)], fan.All, func(node p2p.Node) error {
		return fetchFrom(ctx, networkrpc.Over(h), node.Certificate.Node).err
	})
	if refusal, ok := errors.AsType[*rpc.Refusal](errors.Join(errs...)); ok {
		return refusedError{n.Name, refusal}
	}
	return fmt.Errorf("network %s is %w: no node has sent the list of participants", n.Name, p2p.ErrUnreachable)
}
