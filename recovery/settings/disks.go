package settings

import (
	"holdfast/recovery/offline"
	"holdfast/vault/catalog"
)

// OfDisks returns Machines for a vault that is read from disks, or from an off-site copy. It does not set Revoked.
func OfDisks(v *offline.Vault) []Machine {
	var all []catalog.Snapshot
	for _, s := range v.Snapshots {
		if s.Forgotten = s.Released; !s.Abandoned && !s.Revoked {
			all = append(all, s.Snapshot)
		}
	}
	return Machines(all)
}
