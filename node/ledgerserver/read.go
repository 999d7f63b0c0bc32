package ledgerserver

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Charters implements ledgerrpc.Reader.
func (l *Server) Charters(ctx context.Context, vault ident.CID) ([]ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([]ident.Signed, error) { return p.Member.Charters(vault) })
}

// Vaults implements ledgerrpc.Reader.
func (l *Server) Vaults(ctx context.Context, owner [ident.HashSize]byte) (out []ident.Signed, err error) {
	err = l.use(ctx, ident.CID{}, func(p *volume.Stores) error {
		out = p.Member.Vaults(owner)
		return nil
	})
	return out, err
}

// Heads implements ledgerrpc.Reader.
func (l *Server) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Heads(vault, nonce) })
}

// Links implements ledgerrpc.Reader.
func (l *Server) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([][]byte, error) { return p.Member.Links(vault, lane, from, limit) })
}

// Entry implements ledgerrpc.Reader.
func (l *Server) Entry(ctx context.Context, vault, entry ident.CID) (out []byte, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		link, err := p.Member.Entry(vault, entry)
		if errors.Is(err, member.ErrUnknownEntry) {
			return fmt.Errorf("%w: entry %v", ledgerrpc.ErrNotFound, entry)
		}
		if err == nil {
			out, err = link.Encode()
		}
		return err
	})
	return out, err
}

// Body implements ledgerrpc.Reader.
func (l *Server) Body(ctx context.Context, vault, body ident.CID) (out []byte, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		if out, err = bodyNamed(p.Member, vault, body); errors.Is(err, member.ErrUnknownEntry) {
			return fmt.Errorf("%w: body %v", ledgerrpc.ErrNotFound, body)
		}
		return err
	})
	return out, err
}

// bodyNamed takes the CID of a body or of a segment.
//
// SPEC: If `name` is a certified segment and no body, the answer is the body of the entry that introduces it.
func bodyNamed(s *member.Store, vault, name ident.CID) ([]byte, error) {
	body, unknown := s.Body(vault, name)
	if !errors.Is(unknown, member.ErrUnknownEntry) {
		return body, unknown
	}
	in, err := s.Introduced(vault, name)
	if err != nil || in.State != ledger.SegmentCertified {
		return nil, unknown
	}
	link, err := s.Link(vault, in.Entry)
	return link.Body, err
}
