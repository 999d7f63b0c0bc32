package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
)

// Almost half of a small body is its holders' certificates and keys, which the next body repeats.
// So several in one compressed answer take far fewer bytes.
//
// SPEC: The answer ends before the first body that the member lacks, may not send to the peer, or has no room for.

const manyBodies Verb = "bodies"

// MaxBodies is how many bodies can be asked for at once.
const MaxBodies = 32

var bodiesAnswer = rpc.Bounds{Count: MaxBodies, Each: 512 << 10, Total: 512 << 10}

type bodiesRequest struct {
	Op    Verb         `cbor:"op"`
	Vault ident.CID    `cbor:"vault"`
	Names []ident.CID  `cbor:"names"`
	Grant ident.Signed `cbor:"grant,omitzero"`
}

// Bodies returns the bodies of the first few of up to MaxBodies CIDs, checked against those. Body fetches the others,
// or says why they cannot be had. A member that lacks the verb refuses with ErrBadRequest.
func (m *Member) Bodies(ctx context.Context, vault ident.CID, names []ident.CID) (bodies [][]byte, err error) {
	r := bodiesRequest{Op: manyBodies, Vault: vault, Names: names, Grant: m.grant}
	b := bodiesAnswer
	b.Count = len(names)
	err = m.ask(ctx, manyBodies, r, nil, b, func(got [][]byte) error {
		for i, p := range got {
			if ident.SumDagCBOR(p) != names[i] {
				return fmt.Errorf("%w: another body", ErrLied)
			}
		}
		bodies = got
		return nil
	})
	return bodies, err
}

func (s *server) bodies(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m bodiesRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if len(m.Names) == 0 || len(m.Names) > MaxBodies {
		return fmt.Errorf("%w: %d bodies", ErrBadRequest, len(m.Names))
	}
	r := Request{Peer: x.Peer(), Verb: Body, Vault: m.Vault, Grant: m.Grant, Name: m.Names[0]}
	if _, err := s.take(ctx, x, r, nil); err != nil {
		return err
	}
	return s.loadLong(ctx, x, longAnswer{bounds: bodiesAnswer, zstd: true}, func() ([][]byte, error) {
		return s.firstBodies(ctx, r, m.Names), nil
	})
}

// firstBodies judges each name as a request for that body alone: a former operator may read only some.
func (s *server) firstBodies(ctx context.Context, r Request, names []ident.CID) (bodies [][]byte) {
	room := bodiesAnswer.Total
	for _, name := range names {
		r.Name = name
		if s.Admit(ctx, r) != nil {
			break
		}
		p, err := s.Reader.Body(ctx, r.Vault, name)
		if err != nil || uint64(len(p)) > room {
			break
		}
		room -= uint64(len(p))
		bodies = append(bodies, p)
	}
	return bodies
}
