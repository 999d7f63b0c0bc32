package volume

import (
	"context"
	"errors"
	"time"

	"holdfast/node/nodeconfig"
	"holdfast/store"
)

// DrainEvery is how often what could not be moved is tried again.
const DrainEvery = time.Minute

// Drain moves what is on volumes that are being drained to the others, until nothing is
// left or nothing can be moved. It may be killed at any moment.
func (v *Volume) Drain(ctx context.Context) error {
	var errs []error
	for _, one := range v.Volumes.All() {
		if one.State == nodeconfig.VolumeDraining {
			errs = append(errs, v.drainOne(ctx, one.Name))
		}
	}
	return errors.Join(errs...)
}

func (v *Volume) drainOne(ctx context.Context, name string) error {
	began, tried := v.Now(), 0
	wanted := func() bool {
		one, err := v.Volumes.Get(name)
		return err == nil && one.State == nodeconfig.VolumeDraining
	}
	var left bool
	err := v.Use(ctx, func(p *Stores) (err error) {
		left, err = p.Shelf.Drain(ctx, name, func() bool {
			tried++
			return wanted() && !p.isGone()
		})
		return err
	})
	if errors.Is(err, store.ErrPaused) || !wanted() {
		return nil // it goes on when the volume is back, or its operator wants something else by now
	}
	if err == nil && !left && tried > 0 {
		v.Log.Info("volume is drained", "volume", name, "took", v.Now().Sub(began).Round(time.Second).String())
	}
	return err
}
