package devices

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/charters"
)

// rotateAfter has new data go to a recipient that a revoked device cannot open, if it was
// ever given the identity in force, and gives every reader that is left the identity for it.
// It may be repeated until it succeeds: what is done already is not done again. Could says
// that the device was once able to read; did, that there was anything to do.
func (reg *Registry) rotateAfter(ctx context.Context, e seal.Entropy, device ident.PublicKey) (could, did bool, err error) {
	given, err := reg.charters.IdentitiesGiven(ctx)
	if err != nil {
		return false, false, err
	}
	newest, could := given[device]
	if !could {
		return false, false, nil
	}
	if newest == reg.Charter().Identity {
		did = true
		if _, err := reg.charters.Change(ctx, e, charters.Change{Rotate: true}); err != nil {
			return could, did, err
		}
	}
	renewed, err := reg.charters.RenewReaders(ctx, e)
	return could, did || renewed > 0, err
}
