package ledgerrpc

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/rpc"
)

// Evictions passes notices of eviction on. Holders that are no members answer too.
type Evictions interface {
	// Eviction returns the node's own notice for a vault, and those that it has heard. Every peer may ask: guardians have no device.
	Eviction(ctx context.Context, vault ident.CID) (eviction.Answer, error)

	// Evicting tells a member of the asking node's notice. The zero notice withdraws it.
	Evicting(ctx context.Context, vault ident.CID, n eviction.Notice) error
}

// The verbs of evictions.
const (
	opEviction Verb = "eviction"
	opEvicting Verb = "evicting"
)

type evictionRequest struct {
	Op     Verb            `cbor:"op"`
	Vault  ident.CID       `cbor:"vault"`
	Notice eviction.Notice `cbor:"notice,omitzero"`
}

type evictionAnswer struct {
	Status uint64           `cbor:"status"`
	Notice eviction.Notice  `cbor:"notice,omitzero"`
	Heard  []eviction.Heard `cbor:"heard,omitempty"`
}

func (s *server) eviction(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m evictionRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if s.Evictions == nil {
		return fmt.Errorf("%w: no such verb", ErrBadRequest)
	}
	if _, err := s.take(ctx, x, Request{Verb: m.Op, Vault: m.Vault}, nil); err != nil {
		return err
	}
	if m.Op == opEvicting {
		return done(x, s.Evictions.Evicting(ctx, m.Vault, m.Notice))
	}
	a, err := s.Evictions.Eviction(ctx, m.Vault)
	if err != nil {
		return err
	}
	return x.Answer(evictionAnswer{Notice: a.Own, Heard: a.Heard[:min(len(a.Heard), eviction.MaxHeard)]})
}

// Eviction implements Evictions. A node that lacks the verb refuses it, and evicts nothing.
func (m *Member) Eviction(ctx context.Context, vault ident.CID) (eviction.Answer, error) {
	var a evictionAnswer
	err := m.pool.Do(ctx, func(c *rpc.Call) error {
		if err := c.Ask(refusals, evictionRequest{Op: opEviction, Vault: vault}, &a); err != nil {
			return err
		}
		c.Settle()
		return nil
	})
	switch {
	case errors.Is(err, ErrBadRequest):
		return eviction.Answer{}, nil
	case err != nil:
		return eviction.Answer{}, &rpc.PeerError{Peer: m.node, Verb: string(opEviction), Err: err}
	}
	return eviction.Answer{Own: a.Notice, Heard: a.Heard[:min(len(a.Heard), eviction.MaxHeard)]}, nil
}

// Evicting implements Evictions. A member that lacks the verb answers with ErrBadRequest.
func (m *Member) Evicting(ctx context.Context, vault ident.CID, n eviction.Notice) error {
	return m.ask(ctx, opEvicting, evictionRequest{Op: opEvicting, Vault: vault, Notice: n}, nil, rpc.Bounds{}, nothing)
}
