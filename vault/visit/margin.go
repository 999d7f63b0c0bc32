package visit

import (
	"context"

	"holdfast/internal/margin"
	"holdfast/internal/margin/marginrpc"
	"holdfast/p2p"
	"holdfast/p2p/rpc"
)

// Margin asks the members after how many more losses backups stop and the data is gone. The report has no level if
// none of them says.
func (v *Visit) Margin(ctx context.Context) margin.Report {
	return marginrpc.Ask(ctx, rpc.Over[p2p.Stream](v.finder.Host), v.Charter())
}
