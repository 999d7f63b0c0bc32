package member

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of how much of a member's disk a device or a holder can take. What they
// sign may be padded, stays here for ever, and no holder charges it to a quota.
//
// SPEC: A device's entries, certified or not, may take its quota, but at least 256 MiB. Above 1 MiB
// they may take eight times the space that is left for the ledger
const (
	// leastBytes is what a lane may take however full the disk is.
	leastBytes = 1 << 20
	// bodyCopies is how often a body may be on the disk: its reference set and segments are indexed.
	bodyCopies = 3
	// receiptPerShard bounds a later receipt. A shard needs about 90 bytes.
	receiptPerShard = 256
)

// laneBytes names the count of a lane. It began with the first version that kept it.
func laneBytes(lane ident.PublicKey) string { return aboutBytes + string(lane.Bytes()) }

// charge counts a new entry toward its lane. The count never falls: an entry that is void here may
// be kept by another member on this one's vote.
func (x index) charge(e ledger.Entry, l ledger.Link) error {
	if x.get(entriesBucket, e.CID().Bytes()) != nil {
		return nil
	}
	name := laneBytes(e.Lane)
	return x.putNumber(name, x.number(name)+int64(len(l.Entry.Object)+len(l.Body)))
}

// checkBytes refuses a device's new entry if its lane has taken its share.
func (r *request) checkBytes(x index) error {
	lane, cfg := r.entry.Lane, r.vault.store.cfg
	signed, device, err := x.grant(lane)
	if err != nil || !device || r.known || lane == r.vault.inForce().Owner {
		return err
	}
	g, err := ledger.ReadGrant(signed)
	size := int64(len(r.body))
	switch total := x.number(laneBytes(lane)) + size; {
	case err != nil:
		return err
	case g.Quota > 0 && total > max(g.Quota, cfg.MaxDrafts):
		return fmt.Errorf("%w: the entries of device %s would take %d bytes; raise its quota, or revoke it", ledger.ErrTooLarge, lane, total)
	case total > leastBytes && total/laneShare+bodyCopies*size > r.vault.dirs.account.free():
		return fmt.Errorf("%w: it has too little space left for more entries of device %s", ledger.ErrTooLarge, lane)
	}
	return nil
}

// unpadded returns a certificate without its unknown keys, if those are large. It comes
// after the votes, so it cannot be refused.
//
// SPEC: A certificate loses its unknown keys above 4 KiB
func unpadded(cert []byte, plainOf func(ledger.Raw) ledger.Raw) []byte {
	if len(cert) <= ledger.MaxSmall {
		return cert
	}
	if plain := plainOf(cert); len(cert)-len(plain) > ledger.MaxSmall {
		return plain
	}
	return cert
}
