package members

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
)

// This file holds the rule of which grant of a device counts.
//
// SPEC: A node uses the newest grant it knows from the owner's lane, or the one shown if that was issued later.
// A later one is on its way into the lane. So a device whose rights, quota or lifetime were reduced gains nothing
// by an older grant.

// NewestGrant returns the grant that counts of a device that shows one.
func NewestGrant(p *volume.Stores, vault ident.CID, shown ledger.Grant) ledger.Grant {
	if shown.Device.IsZero() {
		return shown
	}
	known, ok := p.Book.Grant(vault, shown.Device)
	if g, enrolled := p.Member.Grant(vault, shown.Device); enrolled && (!ok || g.Issued >= known.Issued) {
		known, ok = book.SummarizeGrant(g), true
	}
	if !ok || shown.Issued > known.Issued {
		return shown
	}
	shown.Rights, shown.Quota, shown.Issued, shown.Expires = known.Rights, known.Quota, known.Issued, known.Expires
	return shown
}
