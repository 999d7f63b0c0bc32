package offline

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

// reviveLastExpired takes out of released the newest whole snapshot of each source of which an off-site copy has no other.
// Automatic expiry needs a newer snapshot, so that one has not reached the copy, as on a full disk.
//
// SPEC: Where a copy has only released snapshots of a source, the newest that automatic expiry has released and whose own segments are there counts as not released.
func (v *Vault) reviveLastExpired(released, expired map[ident.CID]bool) {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	alive, gone := map[source]bool{}, map[source][]*entry{}
	for id, e := range v.entries {
		l, of := history.Link{Entry: e.Entry}, source{e.Lane, e.Source}
		isPartial := e.info != nil && e.info.Partial
		switch {
		case e.void:
		case e.Kind != ledger.KindSnapshot || isPartial || !l.MayBeBackup() && !l.IsBucketCommit():
		case !released[id]:
			alive[of] = true
		default:
			gone[of] = append(gone[of], e)
		}
	}
	for of, all := range gone {
		if alive[of] {
			continue
		}
		slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(b.Height, a.Height) })
		whole := slices.IndexFunc(all, func(e *entry) bool { return expired[e.CID()] && v.hasSegmentsOf(e) })
		switch newest := all[0].CID(); {
		case whole >= 0:
			delete(released, all[whole].CID())
		case expired[newest]: // the source lives on in the vault, so a recovery must report what it lacks
			delete(released, newest)
		}
	}
}

// hasSegmentsOf reports whether the segments that an entry introduces seem to be there.
// A snapshot that was deleted before a run came to it has only its entry in the copy.
func (v *Vault) hasSegmentsOf(e *entry) bool {
	if !e.meta.Defined() || !v.seemsAvailable(e.meta) {
		return false
	}
	for segment := range v.readBody(e.CID()).segments {
		if !v.seemsAvailable(segment) {
			return false
		}
	}
	return true
}

// seemsAvailable reports whether a segment seems whole on the disks, or where they fetch it from.
func (v *Vault) seemsAvailable(segment ident.CID) bool {
	isAwaited := v.cfg.Awaited != nil && v.cfg.Awaited(segment)
	return isAwaited || v.seemsWhole(segment)
}
