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
	switch r.Verb {
	case verbAdmissions:
		return s.admissions(ctx, x, r.Circles)
	case verbPrepare:
		if err := s.Prepare(ctx, x.Peer(), r.Progress); err != nil {
			return err
		}
		return x.Answer(answer{})
	}
	return fmt.Errorf("%w: no such verb", rpc.ErrBadRequest)
}

func (s server) admissions(ctx context.Context, x *rpc.Exchange, circles bool) error {
	a, err := s.Admissions(ctx, x.Peer(), circles)
	if err != nil {
		return err
	}
	part, err := wire.Encode(a)
	if err != nil {
		return err
	}
	if err := x.Hold(int64(len(part))); err != nil {
		return err
	}
	return x.Answer(answer{Parts: rpc.Lengths([][]byte{part})}, part)
}
