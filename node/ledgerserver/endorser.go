package ledgerserver

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

var _ ledgerrpc.Endorser = (*Server)(nil)

// Endorse implements ledgerrpc.Endorser.
func (l *Server) Endorse(ctx context.Context, vault ident.CID, m ledger.Motion) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		if asker := ledgerrpc.Asker(ctx); !asker.IsZero() { // otherwise this node drives
			if err := p.Member.CheckDriver(vault, asker, m.Draft); err != nil {
				return ident.Signed{}, err
			}
		}
		return p.Member.Endorse(ctx, vault, m, l.Steps)
	})
}

// FreezeFor implements ledgerrpc.Endorser.
func (l *Server) FreezeFor(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		if err := l.roomForFreeze(p, vault, successor); err != nil {
			return ident.Signed{}, err
		}
		return p.Member.FreezeFor(vault, successor)
	})
}

// onlyMembers lets in the nodes that vote under the charter in force.
//
// SPEC: endorse and mandate are only for the nodes of the members.
func onlyMembers(p *volume.Stores, r ledgerrpc.Request) error {
	charter, err := p.Member.Charter(r.Vault)
	if err != nil {
		return err
	}
	if _, ok := charter.MemberByNode(r.Peer); !ok {
		return fmt.Errorf("%w: not a member of this vault", ledger.ErrForbidden)
	}
	return nil
}
