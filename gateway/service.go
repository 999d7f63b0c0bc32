package gateway

import (
	"context"
	"path/filepath"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/local"
)

// ServiceOf returns as much of a door's service as finding, stopping and starting it takes. Its name depends on the
// profile's folder alone.
func ServiceOf(h local.Home, name, door string, user bool) timer.Service {
	if whole, err := filepath.Abs(h.Dir); err == nil {
		h.Dir = whole
	}
	return unitkind.Kind(door).Service(h.Dir, h.VaultDir(name), user)
}

// Exclude keeps gateways and commands from writing a profile's buckets until unlock is called. A gateway that runs
// gives a *RunningError: at once, or after the options' wait if it was told to stop.
func Exclude(ctx context.Context, c Config, stopping bool) (unlock func(), err error) {
	for began := time.Now(); ; {
		unlock, running, err := c.enter(ctx)
		switch {
		case running == nil:
			return unlock, err
		case !stopping || time.Since(began) >= c.Options.Wait:
			return nil, &RunningError{running.Process}
		case !bg.Sleep(ctx, lockEvery):
			return nil, ctx.Err()
		}
	}
}
