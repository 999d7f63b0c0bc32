package ledgerserver

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

var _ ledgerrpc.Archive = (*Server)(nil)

// CasesSince implements ledgerrpc.Archive.
func (l *Server) CasesSince(ctx context.Context, vault, after ident.CID, since int64) ([][]byte, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([][]byte, error) { return p.Member.Cases(vault, after, since) })
}

// FinishedSummary implements ledgerrpc.Archive.
func (l *Server) FinishedSummary(ctx context.Context, vault ident.CID, before time.Time) (ledger.FinishedSummary, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ledger.FinishedSummary, error) { return p.Member.FinishedSummary(vault, before) })
}

// Finished implements ledgerrpc.Archive.
func (l *Server) Finished(ctx context.Context, vault ident.CID, before time.Time, from int64) (page ledger.FinishedList, next int64, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		page, next, err = p.Member.Finished(vault, before, from)
		return err
	})
	return page, next, err
}
