package devices

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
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

// checkNoNamesake refuses the name of a device while the revocation of another of that name is unfinished: it
// has the identity in force, or a reader lacks that. The owner may be repeating it, and would lose the replacement instead.
func (reg *Registry) checkNoNamesake(ctx context.Context, ref string, d history.Device) error {
	former := slices.DeleteFunc(reg.History.Devices(), func(o history.Device) bool { return !o.Revoked || o.Grant.Name != ref })
	if len(former) == 0 || ref != d.Grant.Name || ref == d.Grant.Device.String() {
		return nil
	}
	given, err := reg.charters.IdentitiesGiven(ctx)
	if err != nil {
		return err
	}
	for _, o := range former {
		newest, could := given[o.Grant.Device]
		if could && newest == reg.Charter().Identity {
			return fmt.Errorf("%w: %s is in use; %s is revoked, but can open new data until you revoke it again", history.ErrManyDevices, d.Grant.Device, o.Grant.Device)
		}
		if could && reg.readerWaits(given) {
			return fmt.Errorf("%w: %s is in use; %s is revoked, but other devices lack the new key until you revoke it again", history.ErrManyDevices, d.Grant.Device, o.Grant.Device)
		}
	}
	return nil
}

// readerWaits reports whether RenewReaders would give a device the identity in force.
func (reg *Registry) readerWaits(given map[ident.PublicKey]int64) bool {
	return slices.ContainsFunc(reg.History.Devices(), func(d history.Device) bool {
		g := d.Grant
		return !d.Revoked && g.Rights.CanRead() && given[g.Device] < reg.Charter().Identity &&
			g.ValidAt(reg.Council().Now()) == nil && local.CheckIndex(g.Index) == nil
	})
}
