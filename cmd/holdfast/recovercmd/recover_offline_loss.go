package recovercmd

import (
	"context"
	"slices"
	"sync"

	"holdfast/recovery/offline"
	"holdfast/vault/catalog"
)

// Examiner implements snaps.Found.
func (d *deadDisks) Examiner() catalog.Examiner {
	inUse := sync.OnceValue(func() (all []catalog.Snapshot) { // none, unless one of them lists a loss
		for _, s := range d.Listed() {
			if !s.Revoked && !s.Abandoned && !s.Released {
				all = append(all, s.Snapshot)
			}
		}
		if !slices.ContainsFunc(all, func(s catalog.Snapshot) bool { return len(s.Info.Losses) > 0 }) {
			return nil
		}
		return catalog.InOrder(all)
	})
	return catalog.Examiner{
		Losses: func(_ context.Context, snap catalog.Snapshot) []catalog.Loss {
			return snap.LossesAmong(inUse(), d.lossesBefore)
		},
		List: func(ctx context.Context) []catalog.Snapshot { return catalog.InOrder(d.standingSnapshots(ctx)) },
		Read: func(_ context.Context, snap catalog.Snapshot) (catalog.Data, error) { return d.Seek(snap, nil), nil },
	}
}

// lossesBefore returns the losses that a snapshot lists, and that were not accepted.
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
