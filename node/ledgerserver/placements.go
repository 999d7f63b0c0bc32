package ledgerserver

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/findings"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// AddPlacement implements ledgerrpc.Placer.
func (l *Server) AddPlacement(ctx context.Context, vault ident.CID, pl ledgerrpc.Placement) error {
	if err := l.place(ctx, vault, pl); err != nil {
		return refusal(err)
	}
	return l.use(ctx, vault, func(p *volume.Stores) error { return findings.RecordReceipt(p, vault, pl) })
}

// Placements implements ledgerrpc.Placer.
func (l *Server) Placements(ctx context.Context, vault ident.CID, segments []ident.CID) (out []ledgerrpc.Placement, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		list, err := p.Member.Placements(vault, segments)
		for _, pl := range list {
			out = append(out, ledgerrpc.Placement{Receipt: pl.Receipt, Certificate: pl.Cert})
		}
		return err
	})
	return out, err
}

// Moves implements ledgerrpc.Placer.
func (l *Server) Moves(ctx context.Context, vault ident.CID, from ledger.MovesCursor) (out []ledgerrpc.Placement, next ledger.MovesCursor, err error) {
	err = l.use(ctx, vault, func(p *volume.Stores) error {
		list, after, err := p.Member.Moves(vault, from)
		for _, pl := range list {
			out = append(out, ledgerrpc.Placement{Receipt: pl.Receipt, Certificate: pl.Cert})
		}
		next = after
		return err
	})
	return out, next, err
}

// Placed implements ledgerrpc.Placer.
func (l *Server) Placed(ctx context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		// SPEC: To a removed operator, members give their own clock as `time` and no `found`, so its nodes keep their shards.
		if l.askerIsRemoved(ctx, p, vault) {
			return p.Member.PlacedUndated(vault, nonce, shards)
		}
		return p.Member.Placed(vault, nonce, shards)
	})
}
