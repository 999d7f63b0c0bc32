package segments

import (
	"holdfast/internal/ident"
	"holdfast/placement/holdings"
	"holdfast/vault/replica"
)

// RowsOf describes the shards of a segment by their holders. Each one that is placed and not left out counts as proved.
func RowsOf(rep *replica.Replica, nodes []ident.PublicKey, out func(shard int) bool) (rows []holdings.Row, proved int) {
	rows = make([]holdings.Row, len(nodes))
	for shard, node := range nodes {
		if node.IsZero() {
			rows[shard].Knowledge = holdings.Gone
			continue
		}
		rows[shard] = holdings.Row{Node: node, Operator: OperatorOf(rep, node), Knowledge: holdings.Unknown}
		if !out(shard) {
			rows[shard].Knowledge = holdings.Proved
			proved++
		}
	}
	return rows, proved
}
