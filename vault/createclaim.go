package vault

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/network/pass"
)

// claim tells the nodes of a closed network whose vault this is, before they are asked to keep it.
func (n *newVault) claim(ctx context.Context, nodes []p2p.Node) error {
	keys := []ident.PublicKey{n.plan.Members[0].Node}
	for _, node := range nodes {
		if key := node.Certificate.Node; !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return pass.ClaimNew(ctx, n.home.Dir, n.host, n.entropy.OwnerKey(), keys)
}
