package leaving

import (
	"context"

	"holdfast/node"
)

// FixedSeats returns the vaults whose owners cannot give the vote of the node in dir to another node without
// guardians. It returns none if the node does not say, since the node may leave all the same.
func FixedSeats(ctx context.Context, dir string, o Owners) (all []Vault) {
	ids, _ := node.AskFixedSeats(ctx, dir)
	for _, id := range ids {
		all = append(all, Vault{id, o[id]})
	}
	return all
}
