package recovercmd

import (
	"slices"

	"holdfast/vault/catalog"
	"holdfast/vault/offline"
)

// tellLoss warns of a snapshot that follows a sudden loss, and names the last one before that.
func (d *deadDisks) tellLoss(snap catalog.Snapshot) {
	open := d.acceptance(snap).Open(snap.Info.Losses)
	if len(open) == 0 || open[0].Emptied {
		return
	}
	const warning = "snapshot %.8s was made after a sudden loss of data"
	listed, before := d.Listed(), open[0].Before
	isBefore := func(s offline.Snapshot) bool { return s.ID() == before || s.Original() == before }
	if i := slices.IndexFunc(listed, isBefore); i >= 0 {
		d.Warn(warning+"; for the last one before that, recover into another folder with --snapshot %.8s", snap.ID(), listed[i].ID())
	} else {
		d.Warn(warning+"; for earlier ones, see --list", snap.ID())
	}
}

// acceptance returns the losses that a snapshot's own device has accepted. In doubt, a loss stays open.
func (d *deadDisks) acceptance(snap catalog.Snapshot) (accepted catalog.Acceptance) {
	e := snap.Link.Entry
	source := accepted.Change(e.Lane, e.Source).Of
	for _, record := range d.Snapshots {
		if record.Link.Entry.Lane != e.Lane || record.Revoked || record.Abandoned {
			continue
		}
		for _, c := range record.Info.Retag {
			if c.Of == source && c.Lane == e.Lane {
				accepted.Before = append(accepted.Before, c.Add...)
			}
		}
	}
	return accepted
}
