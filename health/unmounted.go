package health

import (
	"context"
	"time"

	"holdfast/internal/concern"
	"holdfast/vault/local"
)

// WithoutDisks returns the alarms about timers and a profile's off-site copies. They need none of the store's disks.
//
// SPEC: `status` and the web UI report only the jobs, the timers and the off-site copies.
func WithoutDisks(ctx context.Context, h local.Home, name string, now time.Time) ([]concern.Concern, error) {
	var f Facts
	f.readTimers(ctx, h)
	copies, err := OfOffsite(h, name, now)
	all := ExitCode.Select(append(f.Reported, copies...))
	concern.Sort(all)
	return all, err
}
