package ledgerserver

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

var (
	_ ledgerrpc.Auditor = (*Server)(nil)
	_ ledgerrpc.Counter = (*Server)(nil)
)

// Held implements ledgerrpc.Counter.
func (l *Server) Held(ctx context.Context, vault ident.CID, nonce [16]byte, node ident.PublicKey) (ident.Signed, error) {
	return query(ctx, l, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Held(vault, nonce, node) })
}

// Audits implements ledgerrpc.Auditor.
func (l *Server) Audits(ctx context.Context, vault ident.CID, nonce [16]byte, node ident.PublicKey) (ident.Signed, error) {
	return query(ctx, l, func(p *volume.Stores) (ident.Signed, error) {
		var all []ledger.HolderReport
		for _, h := range p.Board.Holders(vault) {
			if (node.IsZero() || h.Node == node) && len(all) < ledger.MaxReported {
				all = append(all, h.Report())
			}
		}
		return p.Member.AuditReport(vault, nonce, all)
	})
}
