package member

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of since when a later placement counts.
//
// SPEC: A member records by its own clock when it began to count a placement, and whether by
// its own finding.

// sight is when this member began to count a later placement.
type sight struct {
	since int64 // ms
	found bool  // it has found itself that the shards were lost, or their holders to leave
}

// beginSights notes when this store began to note sights: what it had before counts since
// then. It is not noted by a clock in doubt.
func (v *vault) beginSights() error {
	begun := false
	err := v.read(func(x index) error {
		begun = x.get(aboutBucket, []byte(aboutSights)) != nil
		return nil
	})
	if err != nil || begun || v.store.cfg.Doubt() != nil {
		return err
	}
	now := ledger.Millis(v.store.cfg.Now())
	return v.write(func(x index) error { return x.putNumber(aboutSights, now) })
}

// sightOf returns since when a receipt counts that does: since now, where that is not known.
func (x index) sightOf(receipt ident.CID, now int64) (sight, error) {
	e, err := x.entered(receipt)
	if err != nil {
		return sight{}, err
	}
	if e.since == 0 {
		e.since = x.number(aboutSights)
	}
	if e.since == 0 {
		e.since = now
	}
	return e.sight, nil
}

// certifiedSince returns since when the entry that was opened last has been certified: the
// median of its votes' clocks, or this member's first sight of it if that is later. A former quorum
// can choose the median, so one that is still to come does not count: no turn would ever begin.
func (c *custodian) certifiedSince(now int64) (int64, error) {
	if c.since > 0 {
		return c.since, nil
	}
	l, err := c.rec.link()
	if err != nil {
		return 0, err
	}
	_, at, err := ledger.KnownCertificate(l.Cert)
	if err != nil {
		return 0, fmt.Errorf("read certificate of entry %s: %w", c.entry, err)
	}
	c.since = c.rec.Seen
	if c.since == 0 || !at.After(ledger.Time(now).Add(ledger.ClockSkew)) { // a record may have no sight
		c.since = max(ledger.Millis(at), c.since)
	}
	return c.since, nil
}
