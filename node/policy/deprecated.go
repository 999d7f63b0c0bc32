package policy

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
)

// Reserve judges a put that adds bytes to a vault. Steward is the node that repairs; zero for a device.
//
// Deprecated: use ReserveWrite.
func (o *Policy) Reserve(p *volume.Stores, charter ledger.Charter, steward ident.PublicKey, size int64) (release func(), err error) {
	w := Write{Steward: steward, Use: Repair, Size: size}
	if steward.IsZero() {
		w.Use = NewData
	}
	return o.ReserveWrite(context.Background(), p, charter, w)
}

// Left returns what the quota of a vault's merchant leaves to its devices.
//
// Deprecated: use Remaining.
func (o *Policy) Left(p *volume.Stores, charter ledger.Charter) int64 {
	return o.Remaining(context.Background(), p, charter).Quota
}
