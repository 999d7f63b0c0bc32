package carry

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// passRevocations tells the destination's keep policies of the source's revoked devices, and warns once of
// each that has copies there. It can only make a policy keep more.
func passRevocations(from, to *vault.Session, there map[string][]catalog.Snapshot) error {
	added, err := to.Forget.NoteRevoked(from.History.Revoked)
	if err != nil {
		return fmt.Errorf("keep rules of vault %s may count copies of a revoked device's snapshots: %w", to.Profile.Name, err)
	}
	copied, vias := map[ident.PublicKey]bool{}, map[string]bool{}
	for _, versions := range there {
		for _, made := range versions {
			if c := made.Info.Carried; c != nil && !to.Releases.IsForgotten(made.Link.CID) {
				copied[c.Lane], vias[c.Via] = true, true
			}
		}
	}
	for _, device := range added {
		if copied[device] || vias[catalog.Via(device.String())] {
			to.Warn("device %s is revoked, so its copies in vault %s may include a thief's; keep rules on this machine now keep them all; restore and forget them by ID",
				from.History.DeviceName(device), to.Profile.Name)
		}
	}
	return nil
}

// skipRevoked moves from Todo to Skipped what comes from a device that either vault knows as revoked, so
// that a thief's snapshot does not return from an archive under this device's name.
func (c *Copy) skipRevoked(sel Selection) {
	for _, s := range []*vault.Session{c.from, c.to} {
		revoked, err := s.Forget.Revocations()
		c.Todo = slices.DeleteFunc(c.Todo, func(snap catalog.Snapshot) bool {
			skip := snap.Info.Carried != nil && !sel.names(snap) && (err != nil || revoked(snap))
			if skip {
				c.Skipped = append(c.Skipped, Skipped{snap, cmp.Or(err, errRevoked)})
			}
			return skip
		})
	}
}
