package node

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
	"holdfast/node/shardserver"
	"holdfast/node/traffic"
	"holdfast/p2p/shardrpc"
)

// building returns nil unless the operator has set build_shards. A source cannot tell a build from a repair,
// so both ends count the traffic as repair.
func (n *Node) building() *shardserver.Building {
	if !n.config.BuildShards {
		return nil
	}
	return &shardserver.Building{
		Builder: repair.NewBuilder(), Log: n.log,
		Holder: func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder {
			return traffic.Holder{Holder: n.holders.Holder(node, chain.ID(), shardrpc.Shown(chain.Charters())), Vault: chain.ID(), Throttle: n.throttle, Class: traffic.ClassRepair}
		},
		Offers: func(ctx context.Context, node ident.PublicKey) bool {
			said, err := n.host.Greet(ctx, node)
			return err == nil && said.Builds
		},
	}
}
