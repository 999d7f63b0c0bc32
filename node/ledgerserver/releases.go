package ledgerserver

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// This file is what a member offers about requests and releases. What comes is signed
// by whom it is of, so everybody may bring it: guardians have no device in the vault.
// What members must not be made to work for by strangers, is for those whom the vault
// knows: see Server.Admit.

var (
	_ ledgerrpc.Docket   = (*Server)(nil)
	_ ledgerrpc.Releaser = (*Server)(nil)
	_ ledgerrpc.Undoer   = (*Server)(nil)
)

// Request implements ledgerrpc.Docket.
func (l *Server) Request(ctx context.Context, vault ident.CID, request, successor ident.Signed) error {
	return l.useForNews(ctx, vault, func(p *volume.Stores) error { return p.Member.Request(vault, request, successor) })
}

// Opine implements ledgerrpc.Docket.
func (l *Server) Opine(ctx context.Context, vault ident.CID, stance ledger.Stance, opinion ident.Signed) error {
	return l.useForNews(ctx, vault, func(p *volume.Stores) error { return p.Member.Opine(vault, stance, opinion) })
}

// useForNews is use for a change that the vault's owner should soon hear of.
func (l *Server) useForNews(ctx context.Context, vault ident.CID, change func(p *volume.Stores) error) error {
	err := l.use(ctx, vault, change)
	if err == nil {
		l.tellNews()
	}
	return err
}

func (l *Server) tellNews() {
	if l.OnNews != nil {
		l.OnNews()
	}
}

// Cases implements ledgerrpc.Docket.
func (l *Server) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([][]byte, error) { return p.Member.Cases(vault, after, 0) })
}

// Free implements ledgerrpc.Releaser.
func (l *Server) Free(ctx context.Context, vault, request, after ident.CID) (segments []ident.CID, more bool, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		segments, more, err = p.Member.Free(vault, request, after)
		return err
	})
	return segments, more, err
}

// Consent implements ledgerrpc.Releaser.
func (l *Server) Consent(ctx context.Context, vault ident.CID, release []byte) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		charter, err := p.Member.Charter(vault)
		if err != nil {
			return ident.Signed{}, err
		}
		return p.Member.Consent(vault, l.party(charter, ledgerrpc.Asker(ctx)), release)
	})
}

// party returns whose share a peer uses: its operator's if the vault admits that one, because an operator
// can certify any number of nodes, and else its own. Admit has looked such a node up.
func (l *Server) party(charter ledger.Charter, peer ident.PublicKey) ident.PublicKey {
	if l.Peers == nil {
		return peer
	}
	for _, n := range l.Peers() {
		if n.Certificate.Node == peer && charter.Admits(n.Certificate.Operator) {
			return n.Certificate.Operator
		}
	}
	return peer
}

// Release implements ledgerrpc.Releaser.
func (l *Server) Release(ctx context.Context, vault ident.CID, certificate []byte) error {
	err := l.use(ctx, vault, func(p *volume.Stores) error { return p.Member.Release(vault, certificate) })
	if err == nil {
		l.OnRelease(vault)
	}
	return err
}

// Released implements ledgerrpc.Releaser.
func (l *Server) Released(ctx context.Context, vault ident.CID, from int64, limit int) (out [][]byte, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		list, err := p.Member.Released(vault, from, limit)
		if err != nil {
			if l.OnDamaged != nil && !errors.Is(err, member.ErrUnknownVault) {
				l.OnDamaged(vault)
			}
			return err
		}
		for _, r := range list {
			encoded, err := r.Encode()
			if err != nil {
				return err
			}
			out = append(out, encoded)
		}
		return nil
	})
	return out, err
}

// Undo implements ledgerrpc.Undoer.
func (l *Server) Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Undo(vault, undo) })
}

// Undone implements ledgerrpc.Undoer.
func (l *Server) Undone(ctx context.Context, vault ident.CID, certificate []byte) error {
	err := l.use(ctx, vault, func(p *volume.Stores) error { return p.Member.Undone(vault, certificate) })
	if err == nil {
		l.OnRelease(vault)
	}
	return err
}

// Standing implements ledgerrpc.Undoer.
func (l *Server) Standing(ctx context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Standing(vault, nonce, releases) })
}

// Confirm implements ledgerrpc.Docket.
func (l *Server) Confirm(ctx context.Context, vault ident.CID, confirmation ident.Signed) error {
	return l.use(ctx, vault, func(p *volume.Stores) error { return p.Member.Confirm(vault, confirmation) })
}

// Confirmations implements ledgerrpc.Docket.
func (l *Server) Confirmations(ctx context.Context, vault ident.CID) ([]ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([]ident.Signed, error) { return p.Member.Confirmations(vault) })
}
