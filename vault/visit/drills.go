package visit

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
)

// Drills is drillbook.Look without a device: devices have no names.
func (v *Visit) Drills(ctx context.Context, h local.Home) (drillbook.Standing, error) {
	book := func(m ledger.Member) ledgerrpc.DrillBook { return v.finder.Client.Member(m.Node, ident.Signed{}) }
	return drillbook.Look(ctx, h, drillbook.Members{Council: v.council, Book: book, Visitor: true})
}
