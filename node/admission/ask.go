package admission

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/rpc"
)

// atOnce is how many nodes are asked at the same time.
const atOnce = 32

// Ask returns the reports of those nodes that answer. Each gets a time for that.
func Ask(ctx context.Context, h *p2p.Host, nodes []ident.PublicKey, wait time.Duration) []Report {
	client := followrpc.Client{Opener: rpc.Over[p2p.Stream](h)}
	reports := fan.Map(nodes, atOnce, func(node ident.PublicKey) Report {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		told, err := client.Admissions(ctx, node, true)
		if err != nil {
			return Report{}
		}
		other, err := h.Greet(ctx, node)
		if err != nil {
			return Report{}
		}
		steps, _ := client.Due(ctx, node, ident.CID{}) // its admissions count without them
		return Report{Server: other.Certificate.Server(), Leaves: other.State == p2p.Draining, Admissions: told, Due: steps}
	})
	return slices.DeleteFunc(reports, func(r Report) bool { return r.Server == ledger.Server{} })
}
