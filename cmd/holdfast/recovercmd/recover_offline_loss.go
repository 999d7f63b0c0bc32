package recovercmd

import (
	"context"
	"slices"
	"sync"

	"holdfast/recovery/offline"
	"holdfast/snapshot"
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

// lossesBefore returns the losses that a snapshot lists. One has ended if it was accepted, or if a later backup says that its files are back.
func (d *deadDisks) lossesBefore(snap catalog.Snapshot) []catalog.Loss {
	if len(snap.Info.Losses)+len(snap.Info.PastLosses) == 0 {
		return nil
	}
	listed := d.Listed()
	isOpen := func(l snapshot.Loss) bool {
		hasItBack := func(s offline.Snapshot) bool {
			isOfDevice := s.Link.Entry.Lane == snap.Link.Entry.Lane && !s.Revoked && !s.Abandoned
			return isOfDevice && slices.ContainsFunc(slices.Concat(s.Info.Returned, s.Info.Regained), l.IsAt)
		}
		return !d.acceptance(snap).Covers(l) && !slices.ContainsFunc(listed, hasItBack)
	}
	return snap.ListedLosses(isOpen, func(before string) catalog.Snapshot {
		for _, s := range listed {
			if s.Open && slices.Contains([]string{s.ID(), s.Original(), s.Info.CarriedFrom()}, before) {
				return s.Snapshot
			}
		}
		return catalog.Snapshot{}
	})
}

// using applies --use-snapshot. A download has done that already, and said what it leaves out.
func (d *deadDisks) using(ctx context.Context, hosts catalog.AllHosts) (catalog.AllHosts, error) {
	if d.hosts != nil {
		return *d.hosts, nil
	}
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
