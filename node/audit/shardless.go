package audit

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds when a node without shards is gone. It is not audited, but the vault may still need its vote.
// Only the first unanswered question is entered, so its uptime does not keep it from taking shards when it returns.
//
// SPEC: A member without shards is asked for a sign of life in each round. A node without shards is gone once its silence is as old as the grace.

// askShardless enters the members that hold nothing of a vault, and have stopped serving. Round asks for their return.
func (a *Auditor) askShardless(ctx context.Context, b *Board, v Vault, nodes map[ident.PublicKey]*stock) {
	if v.Map.Len() == 0 {
		return
	}
	known := b.emptied(v.ID)
	fan.Each(v.Voters, askAtOnce, func(node ident.PublicKey) {
		at, k := place{v.ID, node}, nodes[node]
		hasShards := k != nil && k.shards > 0
		if hasShards || node == a.Me || slices.Contains(known, at) {
			return
		}
		if c := a.sign(ctx, at); c != Served && ctx.Err() == nil {
			b.contactIn(at, c)
		}
	})
}

// hasOutlasted reports whether a node stopped serving a whole grace ago, not counting an absence that it has announced.
func (r reach) hasOutlasted(grace time.Duration, now time.Time) bool {
	return r.Last != Served && now.Sub(ledger.Time(max(r.Since, r.Away))) >= grace
}
