package catalog

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/loss"
)

// This file holds the rule of where the losses of a revoked device stay open.
//
// SPEC: A revoked device's losses stay with its source until a successor that may read has backed up the same paths after the revocation.

// LossesToInherit returns the open losses that this device's next backup takes over, oldest first.
func (cat *Catalog) LossesToInherit(ctx context.Context, next snapshot.Snapshot) (inherited []snapshot.Loss, err error) {
	if len(cat.History.Revoked) == 0 {
		return nil, nil
	}
	open, err := cat.Losses(ctx)
	for _, l := range open {
		if cat.isRevoked(l.Newest) && cat.succeeds(cat.Device(), next, l.Newest) {
			inherited = append(inherited, l.Loss)
		}
	}
	return inherited, err
}

// succeeds reports whether a device's backup continues the last snapshot of a revoked device's source.
func (cat *Catalog) succeeds(device ident.PublicKey, next snapshot.Snapshot, old Snapshot) bool {
	if device == old.Link.Entry.Lane || !cat.History.Grants[device].Rights.CanRead() || !haveSamePaths(old.Info, next) {
		return false
	}
	if old.Info.Host == next.Host {
		return true
	}
	began := cat.Options.Now()
	if links := cat.History.Lanes[device]; len(links) > 0 {
		began = about(links[0])
	}
	return old.Info.OwnName && next.OwnName && began.After(old.When()) && began.Sub(old.When()) < loss.Old
}

// hasHeir reports whether another source has taken over the losses in the last snapshot of a revoked device's source.
func (cat *Catalog) hasHeir(ctx context.Context, old Snapshot) (bool, error) {
	revoked, err := cat.revokedAt(ctx, old.Link.Entry.Lane)
	if err != nil {
		return false, err
	}
	for _, lane := range cat.DeviceLanes() {
		for _, links := range cat.bySource(lane) {
			last, err := cat.LastBackup(ctx, lane, links[0].Entry.Source)
			if err != nil {
				return false, err
			}
			if last.Open && hasKnownOf(revoked, last, old) && cat.succeeds(lane, last.Info, old) {
				return true, nil
			}
		}
	}
	return false, nil
}

// hasKnownOf reports whether a backup has seen the revocation of another's device. A long one that began earlier has not.
// If its clock is behind, the losses that it has taken over tell.
func hasKnownOf(revoked time.Time, next, old Snapshot) bool {
	if next.When().Before(revoked) {
		return false
	}
	isTakenOver := func(l snapshot.Loss) bool { return slices.ContainsFunc(old.Info.Losses, l.Is) }
	return !next.Info.Time.Time().Before(revoked) || slices.ContainsFunc(slices.Concat(next.Info.Losses, next.Info.Returned), isTakenOver)
}

// revokedAt returns when a device was first revoked.
func (cat *Catalog) revokedAt(ctx context.Context, device ident.PublicKey) (time.Time, error) {
	for _, l := range cat.History.Lanes[cat.Charter().Owner] {
		if l.Entry.Kind != ledger.KindRevoke {
			continue
		}
		p, err := cat.Body(ctx, l)
		if err != nil {
			return time.Time{}, err
		}
		body, err := ledger.ParseRevokeBody(p)
		if err != nil {
			return time.Time{}, err
		}
		if body.Device == device {
			err = cat.ProveTime(ctx, &l)
			return l.Time, err
		}
	}
	return time.Time{}, nil
}

func haveSamePaths(a, b snapshot.Snapshot) bool {
	return a.Within == b.Within && slices.Equal(snapshot.FoldPaths(Texts(a.Paths)), snapshot.FoldPaths(Texts(b.Paths)))
}
