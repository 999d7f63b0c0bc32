package visit

import (
	"context"

	"holdfast/p2p"
	"holdfast/p2p/rpc"
	"holdfast/placement/margin"
	"holdfast/placement/margin/marginrpc"
)

// Margin asks the members after how many more losses backups stop and the data is gone. The report has no level if
// none of them says.
func (v *Visit) Margin(ctx context.Context) margin.Report {
	return marginrpc.Ask(ctx, rpc.Over[p2p.Stream](v.finder.Host), v.Charter())
}
