package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// The verbs of an Endorser.
const (
	Endorse Verb = "endorse"
	Mandate Verb = "mandate"
)

// Endorser is how the members of a vault that follows its operators make its next charter. It is for
// members only, and everything may be repeated.
type Endorser interface {
	// Endorse asks a member to judge a motion, and returns its endorsement: see Chain.VerifyEndorsement.
	Endorse(ctx context.Context, vault ident.CID, m ledger.Motion) (ident.Signed, error)

	// FreezeFor shows a member a successor with a mandate, and returns the member's freeze.
	FreezeFor(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error)
}

var _ Endorser = (*Member)(nil)

// Endorse implements Endorser.
func (m *Member) Endorse(ctx context.Context, vault ident.CID, motion ledger.Motion) (ident.Signed, error) {
	p, err := motion.Encode()
	if err != nil {
		return ident.Signed{}, err
	}
	parts := [][]byte{p}
	return m.askSigned(ctx, Endorse, vaultRequest{Op: Endorse, Vault: vault, Parts: rpc.Lengths(parts)}, parts, ledger.MaxSmall)
}

// FreezeFor implements Endorser.
func (m *Member) FreezeFor(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	parts, err := encodeSigned(successor)
	if err == nil {
		err = checkLength(parts, maxCharter)
	}
	if err != nil {
		return ident.Signed{}, err
	}
	return m.askSigned(ctx, Mandate, vaultRequest{Op: Mandate, Vault: vault, Parts: rpc.Lengths(parts)}, parts, ledger.MaxFreeze)
}

// byMembers serves the verbs of an Endorser.
func (s *server) byMembers(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m vaultRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if s.Endorser == nil {
		return fmt.Errorf("%w: no such verb", ErrBadRequest)
	}
	if m.Op == Endorse {
		return s.endorse(ctx, x, m)
	}
	return s.mandate(ctx, x, m)
}

func (s *server) endorse(ctx context.Context, x *rpc.Exchange, m vaultRequest) error {
	parts, err := s.take(ctx, x, Request{Verb: Endorse, Vault: m.Vault}, m.Parts, ledger.MaxMotion)
	if err != nil {
		return err
	}
	motion, err := ledger.ParseMotion(parts[0])
	if err != nil {
		return fmt.Errorf("%w: %s", ErrBadRequest, err.Error())
	}
	endorsement, err := s.Endorser.Endorse(ctx, m.Vault, motion)
	return signed(x, endorsement, err)
}

func (s *server) mandate(ctx context.Context, x *rpc.Exchange, m vaultRequest) error {
	parts, err := s.take(ctx, x, Request{Verb: Mandate, Vault: m.Vault}, m.Parts, maxCharter)
	if err != nil {
		return err
	}
	successor, err := parseSigned(parts[0])
	if err != nil {
		return err
	}
	freeze, err := s.Endorser.FreezeFor(ctx, m.Vault, successor)
	return signed(x, freeze, err)
}
