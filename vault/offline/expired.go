package offline

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
)

// reviveLastExpired takes out of released the newest snapshot of each source of which an off-site copy has no other.
// Routine expiry needs a newer snapshot, so that one has not reached the copy, as on a full disk.
//
// SPEC: Where a copy has only released snapshots of a source, the newest of those that routine expiry has released counts as not released.
func (v *Vault) reviveLastExpired(released, expired map[ident.CID]bool) {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	alive, newest := map[source]bool{}, map[source]*entry{}
	for id, e := range v.entries {
		l, of := history.Link{Entry: e.Entry}, source{e.Lane, e.Source}
		isPartial := e.info != nil && e.info.Partial
		switch {
		case e.void:
		case e.Kind != ledger.KindSnapshot || isPartial || !l.MayBeBackup() && !l.IsBucketCommit():
		case !released[id]:
			alive[of] = true
		case expired[id] && (newest[of] == nil || e.Height > newest[of].Height):
			newest[of] = e
		}
	}
	for of, e := range newest {
		if !alive[of] {
			delete(released, e.CID())
		}
	}
}
