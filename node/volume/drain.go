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
	stuck := map[string]error{}
	for _, one := range v.Volumes.All() {
		if one.State == nodeconfig.VolumeDraining {
			stuck[one.Name] = v.drainOne(ctx, one.Name)
			errs = append(errs, stuck[one.Name])
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.stuck = stuck
	return errors.Join(errs...)
}

// whyStuck returns what has kept the last pass of a volume's drain from moving everything; nil if nothing has.
func (v *Volume) whyStuck(name string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.stuck[name]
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
