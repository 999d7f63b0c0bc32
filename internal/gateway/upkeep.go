package gateway

import (
	"context"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/gateway/bucketpast"
	"holdfast/internal/gateway/bucketvault"
)

const expireEvery = time.Hour

// keep does the daily work on the buckets' past: compaction, holds for object lock, and routine expiry.
func (g *Gateway) keep(ctx context.Context, s *bucketvault.Store) error {
	bucketpast.New(s.Store, s.Vault).Run(ctx, func(_ bucketpast.Report, err error) {
		if err != nil {
			g.meters.upkeepFailures.Inc()
			g.warn("the daily upkeep has failed and is tried again, so new object locks may lack their holds, and space may not return: %v", err)
		}
	})
	return nil
}

// expire applies the buckets' lifecycle rules as soon as the store is writable, and then hourly.
// It goes by the members' time, so that a wrong clock here expires nothing early.
func (g *Gateway) expire(ctx context.Context, s *bucketvault.Store) error {
	for wait := time.Duration(0); pause(ctx, wait); {
		if wait = watchEvery; !s.State().Writable {
			continue
		}
		wait = expireEvery
		removed, err := bucket.Expire(ctx, s, s.Vault.Now())
		g.meters.expired.Add(float64(removed))
		if err != nil && ctx.Err() == nil {
			g.warn("lifecycle rules were not applied, and are tried again in an hour: %v", err)
		}
	}
	return nil
}
