package networkrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/rpc"
)

// Backend is a node's side of the protocol. It is safe for concurrent use.
type Backend interface {
	// List is nil while the node has lost it.
	List() *network.List
	// Add takes the records that are new, as network.List.With does.
	Add(records []ident.Signed) error
	// Claim returns nil once the claim is on disk.
	Claim(claim ident.Signed) error
	// Redeem returns once the admission is on disk, with addresses of other nodes.
	Redeem(secret invitation.Secret, request ident.Signed) (addrs []string, err error)
	About(ctx context.Context) About
	// Backups returns at most MaxBackups.
	Backups(ctx context.Context) []Backups
}

// Serve answers all peers, with or without a hello: a joiner is not admitted yet, and a machine
// that was recovered from the words has no pass.
func Serve(r rpc.Registrar, b Backend) {
	s := server{b, rpc.NewTurns(2)}
	gate := rpc.NewGate(rpc.Limits{PeerRequests: 8, Requests: 256, PeerBytes: 8 * maxAdd, Bytes: 64 * maxAdd})
	r.Handle(Protocol, func(ctx context.Context, st rpc.Stream) { gate.Serve(ctx, st, refusals, s.answer) })
}

type server struct {
	Backend
	work *rpc.Turns
}

func (s server) answer(ctx context.Context, x *rpc.Exchange, frame []byte) error {
	var r request
	if err := wire.Decode(frame, &r); err != nil {
		return fmt.Errorf("%w: %w", rpc.ErrBadRequest, err)
	}
	if err := x.Expect(rpc.Bounds{Count: 1, Each: maxAdd, Total: maxAdd}, r.Parts...); err != nil {
		return err
	}
	parts, err := x.Parts()
	if err != nil {
		return err
	}
	if err := x.Work(ctx, s.work); err != nil {
		return err
	}
	if r.Verb == verbAbout {
		return x.Answer(answer{About: s.About(ctx)})
	}
	switch l := s.List(); {
	case l == nil:
		return ErrNoList
	case r.Network.Defined() && r.Network != l.ID():
		return network.ErrForeign
	}
	if r.Verb == verbBackups {
		return s.answerBackups(ctx, x)
	}
	a, list, err := s.perform(r, parts)
	if err != nil {
		return err
	}
	a.Parts = rpc.Lengths(list)
	return x.Answer(a, list...) // all answers share the list's bytes
}

// answerBackups tells when shops are closed, so it answers neither merchants nor strangers.
//
// SPEC: A node answers `backups` only to the nodes of operators that are not removed (13).
func (s server) answerBackups(ctx context.Context, x *rpc.Exchange) error {
	if p, known := s.List().OfNode(x.Peer()); !known || p.State == network.Removed {
		return network.ErrStranger
	}
	part, err := wire.Encode(backupsPart{s.Backups(ctx)})
	if err != nil {
		return err
	}
	return x.Answer(answer{Parts: rpc.Lengths([][]byte{part})}, part)
}

func (s server) perform(r request, parts [][]byte) (a answer, list [][]byte, err error) {
	switch {
	case r.Verb == verbList:
		if l := s.List(); l.Digest() != r.Digest {
			list = [][]byte{l.Encode()}
		}
	case r.Verb == verbAdd && len(parts) == 1:
		var c network.Contents
		if c, err = network.Decode(parts[0]); err == nil {
			err = s.Add(c.Records)
		}
	case r.Verb == verbClaim:
		err = s.Claim(r.Signed)
	case r.Verb == verbRedeem:
		if a.Addrs, err = s.Redeem(r.Secret, r.Signed); err == nil {
			a.Addrs, list = a.Addrs[:min(len(a.Addrs), maxAddrs)], [][]byte{s.List().Encode()}
		}
	default:
		err = fmt.Errorf("%w: unknown verb, or a part is missing", rpc.ErrBadRequest)
	}
	return a, list, err
}
