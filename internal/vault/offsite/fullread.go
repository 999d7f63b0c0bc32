package offsite

import (
	"cmp"
	"context"
)

// This file holds the rule of when an alarm about damage ends.
//
// SPEC: Once damage was found, only a later read of every byte ends the alarm.

// noteRead is called after a verification. IsAll says that it has read every byte.
func (m *mirror) noteRead(isAll bool) {
	if m.tally.OnlySampled = !isAll; isAll && m.inv.Whole {
		m.record.Harm.Damaged -= m.earlierDamage
		m.earlierDamage = 0
	}
}

// readRest reads all of a damaged folder, and replaces what it finds. It comes last in a run, since it may take longer
// than the time between two backups. A provider may bill the download, and it fills a friend's line, so those are left to the owner.
func (m *mirror) readRest(ctx context.Context, p *plan, isNewest bool) error {
	if !m.tally.OnlySampled || m.record.Harm.Damaged == 0 || !m.record.Address.IsFolder() {
		return nil
	}
	if err := m.sample(ctx, Wholly); err != nil {
		return err
	}
	lost, err := m.storeMissing(ctx, p, isNewest)
	if err == nil {
		err = m.addSpares(ctx, p)
	}
	return cmp.Or(err, lost)
}
