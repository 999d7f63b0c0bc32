package gateway

import (
	"context"
	"time"

	"holdfast/gateway/bucketvault"
	"holdfast/vault/buckets/bucketview"
)

const (
	deviceQuotaEvery = 10 * time.Minute
	// deviceQuotaWhileLow ends the alarm soon after the owner has raised the quota.
	deviceQuotaWhileLow = 30 * time.Second
)

// watchDeviceQuota warns before the quota of this device is reached. Large uploads bring the next look forward.
func (g *Gateway) watchDeviceQuota(ctx context.Context, s *bucketvault.Store) error {
	var due time.Time
	var uncommitted, written, enough int64
	return every(ctx, "check the device's quota", watchEvery, func() {
		st := s.Stats()
		written += max(0, st.Uncommitted-uncommitted)
		uncommitted = st.Uncommitted
		isEarly := g.now().Before(due) && written <= enough
		if st.Stale || isEarly {
			return
		}
		space := s.Vault.OwnSpace(ctx)
		due, written = g.now().Add(deviceQuotaEvery), 0
		enough = max(space.Left/32, space.Grant.Quota/32, 1<<20)
		switch {
		case space.Grant.Quota == 0: // status has the note about that
			g.report(bucketview.GatewayDeviceQuota)
		case space.Nodes > 0:
			all := space.Concerns()
			g.report(bucketview.GatewayDeviceQuota, all...)
			if len(all) > 0 {
				due = g.now().Add(deviceQuotaWhileLow)
			}
		}
	})
}
