package health

import (
	"context"

	"holdfast/health/timeralarm"
	"holdfast/vault/local"
)

// readTimers asks this machine's schedulers. Its timers serve all vaults of a home, so each vault has the concern.
func (f *Facts) readTimers(ctx context.Context, h local.Home) {
	for _, trouble := range timeralarm.Find(ctx, h.Dir) {
		f.Reported = append(f.Reported, trouble.Concern())
	}
	if ctx.Err() == nil {
		f.Asked = append(f.Asked, timeralarm.Stopped)
	}
}
