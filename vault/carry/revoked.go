package carry

import (
	"cmp"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// passRevocations tells the destination's keep policies of the source's revoked devices, and warns once of
// each that has copies there. It can only make a policy keep more.
func passRevocations(from, to *vault.Session, there map[string][]catalog.Snapshot) error {
	added, err := to.Forget.NoteRevoked(from.Replica.History.Revoked)
	if err != nil {
		return fmt.Errorf("keep rules of vault %s may count copies of a revoked device's snapshots: %w", to.Replica.Profile.Name, err)
	}
	copied, vias := map[ident.PublicKey]bool{}, map[string]bool{}
	for _, versions := range there {
		for _, made := range versions {
			if c := made.Info.Carried; c != nil && !to.Replica.Releases.IsForgotten(made.Link.CID) {
				copied[c.Lane], vias[c.Via] = true, true
			}
		}
	}
	for _, device := range added {
		if copied[device] || vias[catalog.Via(device.String())] {
			to.Replica.Warn("device %s is revoked, so its copies in vault %s may include a thief's; keep rules on this machine now keep them all; restore and forget them by ID",
				from.Replica.History.DeviceName(device), to.Replica.Profile.Name)
		}
	}
	return nil
}

// revokedIn returns a test that fails for what comes from a device that one of the vaults knows as revoked.
// If their notes cannot be read, it fails for every carried snapshot.
func revokedIn(from, to *vault.Session) func(catalog.Snapshot) error {
	inSource, sourceErr := from.Forget.Revocations()
	inDestination, err := to.Forget.Revocations()
	err = cmp.Or(sourceErr, err)
	return func(snap catalog.Snapshot) error {
		switch {
		case from.Replica.History.Revoked[snap.Link.Entry.Lane]:
			return errRevoked
		case snap.Info.Carried == nil:
		case err != nil || inSource(snap) || inDestination(snap):
			return cmp.Or(err, errRevoked)
		}
		return nil
	}
}
