package replica

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// Builders returns how a writer sends once under the present charter; nil if it must not.
func (rep *Replica) Builders() *object.Builders {
	if rep.Options.SendOnce == local.SendOnceNever {
		return nil
	}
	charter, credential := rep.Charter(), rep.credential()
	return &object.Builders{
		Always: rep.Options.SendOnce == local.SendOnceAlways,
		Offers: func() map[ident.PublicKey]object.Offer {
			offers := map[ident.PublicKey]object.Offer{}
			for _, n := range rep.Host.Known() {
				if _, member := charter.MemberByNode(n.Certificate.Node); n.Builds && member {
					offers[n.Certificate.Node] = object.Builds
				} else if n.Builds {
					offers[n.Certificate.Node] = object.Serves
				}
			}
			return offers
		},
		Build: func(ctx context.Context, node ident.PublicKey, b shardrpc.Build) error {
			return rep.ShardClient.Build(ctx, node, rep.vault, credential, b)
		},
	}
}
