package followrpc

import (
	"context"
	"fmt"

	"holdfast/internal/wire"
	"holdfast/p2p/rpc"
)

// Serve answers all peers.
func Serve(r rpc.Registrar, b Backend) {
	gate := rpc.NewGate(rpc.Limits{Requests: 256})
	r.Handle(Protocol, func(ctx context.Context, st rpc.Stream) { gate.Serve(ctx, st, refusals, server{b}.answer) })
}

type server struct{ Backend }

func (s server) answer(ctx context.Context, x *rpc.Exchange, frame []byte) error {
	var r request
	if err := wire.Decode(frame, &r); err != nil {
		return fmt.Errorf("%w: %w", rpc.ErrBadRequest, err)
	}
	var err error
	switch r.Verb {
	case verbAdmissions:
		return answerWith(x, s.Admissions(ctx, r.Circles))
	case verbDue:
		return answerWith(x, dueSteps{Steps: s.Due(r.Vault)})
	case verbPrepare:
		err = s.Prepare(ctx, x.Peer(), r.Progress)
	case verbChanged:
		s.Changed(x.Peer())
	case verbLeave:
		err = s.Leave(ctx, r.Vault, r.Leave)
	default:
		err = fmt.Errorf("%w: no such verb", rpc.ErrBadRequest)
	}
	if err != nil {
		return err
	}
	return x.Answer(answer{})
}

// answerWith answers with one part.
func answerWith[T Admissions | dueSteps](x *rpc.Exchange, told T) error {
	part, err := wire.Encode(told)
	if err != nil {
		return err
	}
	if err := x.Hold(int64(len(part))); err != nil {
		return err
	}
	return x.Answer(answer{Parts: rpc.Lengths([][]byte{part})}, part)
}
