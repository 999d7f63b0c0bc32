package forget

import (
	"context"
	"fmt"

	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
)

// doubts returns a function that marks the snapshots which wait for a person, or which a log needs.
func (pl *Planner) doubts(ctx context.Context) (func(catalog.Snapshot, retention.Snapshot) retention.Snapshot, error) {
	foreign, err := pl.catalog.Foreign()
	if err != nil {
		return nil, err
	}
	losses, err := pl.catalog.Losses(ctx)
	if err != nil {
		return nil, fmt.Errorf("look for sudden losses: %w", err)
	}
	returned, err := pl.catalog.ReturnedLosses(ctx)
	if err != nil {
		return nil, fmt.Errorf("look for sudden losses: %w", err)
	}
	for _, l := range returned {
		if l.Kept {
			losses = append(losses, l)
		}
	}
	before, newest := map[string]bool{}, map[string]bool{}
	for _, l := range losses {
		id := l.Last.Original()
		before[id], newest[l.Newest.ID()] = before[id] || l.Kept, true
	}
	return func(snap catalog.Snapshot, s retention.Snapshot) retention.Snapshot {
		s.Foreign, s.BeforeLoss, s.AfterLoss = foreign[snap.Link.CID], before[snap.Original()], newest[snap.ID()]
		s.NeededBase = !s.Partial && isNeededBase(s.Tags, pl.Options.Now().Sub(s.Time), pl.Charter().Terms())
		return s
	}, nil
}
