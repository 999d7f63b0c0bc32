package ledgerserver

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

var _ ledgerrpc.Successor = (*Server)(nil)

// Key implements ledgerrpc.Successor.
//
// SPEC: A node without the vault's ledger gives a key only if its operator lets it take that vault, or as a holder
// for the successor's nonce.
func (l *Server) Key(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		if chain, ok := expects(p, vault, nonce); ok {
			return p.Member.HolderKey(chain)
		}
		if _, err := p.Member.Charter(vault); err != nil {
			if _, err := l.Policy.Quota(vault); err != nil {
				return ident.Signed{}, fmt.Errorf("%w: %v", ledger.ErrForbidden, err)
			}
		}
		return p.Member.Key(vault, nonce, l.Source(ledgerrpc.Asker(ctx)))
	})
}

// expects reports whether a key is asked for that is to stand in the successor of the newest
// charter that this node knows as a holder. As a member it knows more by its ledger.
func expects(p *volume.Stores, vault ident.CID, nonce [16]byte) (ledger.Chain, bool) {
	if !vault.Defined() {
		return ledger.Chain{}, false
	}
	chain, _, err := members.StoredChain(p, vault)
	return chain, err == nil && nonce == ledger.KeyNonce(chain.Current().CID())
}

// Freeze implements ledgerrpc.Successor.
func (l *Server) Freeze(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		if err := l.roomForFreeze(p, vault, successor); err != nil {
			return ident.Signed{}, err
		}
		return p.Member.Freeze(vault, successor)
	})
}

// Loss implements ledgerrpc.Successor.
func (l *Server) Loss(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Loss(vault, nonce) })
}

// Successions implements ledgerrpc.Successor.
func (l *Server) Successions(ctx context.Context, vault ident.CID, from int64) ([][]byte, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([][]byte, error) { return p.Member.Successions(vault, from) })
}
