package recovercmd

import (
	"context"
	"slices"

	"holdfast/recovery/offline"
	"holdfast/vault/catalog"
)

// lossesFollowed is catalog.LossesFollowed for disks.
func (d *deadDisks) lossesFollowed(_ context.Context, snap catalog.Snapshot) []catalog.Loss {
	var all []catalog.Snapshot
	for _, s := range d.Listed() {
		if !s.Revoked && !s.Abandoned && !s.Released {
			all = append(all, s.Snapshot)
		}
	}
	return snap.LossesAmong(catalog.InOrder(all), d.lossesBefore)
}

// lossesBefore is catalog.LossesBefore for disks.
func (d *deadDisks) lossesBefore(snap catalog.Snapshot) (open []catalog.Loss) {
	if len(snap.Info.Losses) == 0 {
		return nil
	}
	listed := d.Listed()
	for _, l := range d.acceptance(snap).Open(snap.Info.Losses) {
		one := catalog.Loss{Loss: l, Newest: snap}
		isBefore := func(s offline.Snapshot) bool {
			return s.Open && slices.Contains([]string{s.ID(), s.Original(), s.Info.CarriedFrom()}, l.Before)
		}
		if i := slices.IndexFunc(listed, isBefore); i >= 0 {
			one.Last = listed[i].Snapshot
		}
		open = append(open, one)
	}
	return open
}

// tellLoss warns of a snapshot that follows a sudden loss, and names the last one before that.
func (d *deadDisks) tellLoss(snap catalog.Snapshot) {
	open := d.lossesBefore(snap)
	if len(open) == 0 || open[0].Emptied {
		return
	}
	const warning = "snapshot %.8s was made after a sudden loss of data"
	if last := open[0].Last; last.Open {
		d.Warn(warning+"; the last one before that is %.8s", snap.ID(), last.ID())
	} else {
		d.Warn(warning+"; for earlier ones, see --list", snap.ID())
	}
}

// using applies --use-snapshot.
func (d *deadDisks) using(ctx context.Context, hosts catalog.AllHosts) (catalog.AllHosts, error) {
	find := func(id string) (catalog.Snapshot, error) { return d.resolve(id, catalog.Filter{}) }
	return d.plan.flags.restore.Using(ctx, d.App, d.restoreSource().Source, hosts, find)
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
