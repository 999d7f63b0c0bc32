package rpc

import (
	"context"
	"time"

	"holdfast/internal/ident"
)

// ServeDirect is Serve for one request of a peer in this process, which needs no frame. The request counts against
// the same limits and in the same metrics, and the result is what Call.Ask would return.
//
// The Exchange has no stream. So answer reads and sends nothing by it, and says yes by returning nil.
func (g *Gate) ServeDirect(ctx context.Context, peer ident.PublicKey, refusals Refusals, answer func(context.Context, *Exchange) error) error {
	x := &Exchange{link: link{limits: g.limits}, gate: g, peer: peer, verb: Unknown, arrived: time.Now()}
	ctx = context.WithValue(ctx, exchangeKey{}, x)
	err := x.answer(ctx, nil, func(ctx context.Context, x *Exchange, _ []byte) error { return answer(ctx, x) })
	if err == nil {
		x.answered(0)
		return nil
	}
	if ctx.Err() != nil { // the server is stopping, and would reset a stream
		return ErrBroken
	}
	refusal := refusals.statusOf(err)
	x.refused(refusal.Status)
	x.answered(refusal.Status)
	return refusals.unpack(refusal)
}

// IdleLimit returns how long Serve waits for a stream's next request.
func (g *Gate) IdleLimit() time.Duration { return g.limits.Idle }
