package charters

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// This file holds the rule of when a store's owner can give a seat away. A member takes a release of an earlier charter
// only once its retention is over, unless it has the order that has skipped that. Until then it would list the
// snapshots, and look for their shards.
//
// SPEC: No one else becomes a member until the retention that an order has skipped would have ended.

// ErrEarlyReleases refuses a new member while snapshots are deleted whose retention would still run.
var ErrEarlyReleases = errkind.New(errkind.Forbidden, "snapshots were deleted before the end of their retention")

func (chg *Changer) checkEarlyReleases(ctx context.Context, next ledger.Charter) error {
	if !seats.IsNetwork(next.Network) || len(chg.newMembers(next)) == 0 {
		return nil
	}
	end, err := chg.skippedRetentionEnd(ctx)
	if err == nil && chg.Options.Now().Before(end) {
		err = fmt.Errorf("%w, so others can take seats only after %s", ErrEarlyReleases, typed.FormatTime(end))
	}
	return err
}

// skippedRetentionEnd returns when the retention of all released snapshots ends, by the terms of their releases.
func (chg *Changer) skippedRetentionEnd(ctx context.Context) (end time.Time, _ error) {
	chg.SyncReleases(ctx)
	releaseOf := map[ident.CID]*releases.Release{} // by request
	for _, r := range chg.Releases.Certs {
		releaseOf[r.Content.Request] = r
	}
	for _, links := range chg.History.Lanes {
		for _, l := range links {
			for _, request := range chg.Releases.Forgotten[l.CID] {
				until, err := chg.retainedUntil(ctx, l, releaseOf[request])
				if err != nil {
					return end, err
				}
				end = slices.MaxFunc([]time.Time{end, until}, time.Time.Compare)
			}
		}
	}
	return end, nil
}

// retainedUntil returns when the retention of a released entry ends; it may return zero if that is past. The release is
// nil for an automatic expiry that is finished.
func (chg *Changer) retainedUntil(ctx context.Context, l history.Link, r *releases.Release) (time.Time, error) {
	if r == nil {
		return time.Time{}, nil
	}
	since := chg.Chain().Since(l.Entry.Charter)
	last := slices.IndexFunc(since, func(c ledger.Charter) bool { return c.CID() == r.Content.Charter })
	if last < 0 {
		return time.Time{}, nil
	}
	retention := ledger.Strictest(since[:last+1]...).Retention
	if chg.Options.Now().After(r.Certified.Add(retention + ledger.ClockSkew)) { // an entry is older than its release
		return time.Time{}, nil
	}
	err := chg.ProveTime(ctx, &l) // until then the link may have no time
	return l.Time.Add(retention), err
}
