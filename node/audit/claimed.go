package audit

import (
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
)

// This file holds the rule that an operator cannot lower the standing of another's node. It can certify
// that node and claim shards for it, and two dozen missing ones would leave the node the least weight.
//
// SPEC: Missing shards do not count as failed audits if several operators have certified the node

// Denied is Lost for shards that another node has denied outside an audit.
func (b *Board) Denied(vault ident.CID, m *custody.Map, node ident.PublicKey, shards ...custody.Shard) error {
	b.mu.Lock()
	b.record(place{vault, node}).claimed = len(m.Of(node)) > 1
	b.mu.Unlock()
	return b.Lost(vault, node, shards...)
}
