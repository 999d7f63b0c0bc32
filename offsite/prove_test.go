//go:build slow

package offsite

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// careless is a bucket whose locks have one flaw.
type careless struct {
	*remotetest.Memory
	deletes, forgetsRenewals bool
}

func (c careless) Delete(ctx context.Context, v remote.Version) error {
	if c.deletes {
		c.Lose(v)
		return nil
	}
	return c.Memory.Delete(ctx, v)
}

func (c careless) Lock(ctx context.Context, v remote.Version, until time.Time) error {
	if c.forgetsRenewals {
		return nil
	}
	return c.Memory.Lock(ctx, v, until)
}

func TestLocksAreProvedByTrying(t *testing.T) {
	failing := func(at remotetest.Request, err error) func(*careless) {
		return func(c *careless) {
			c.Before = func(r remotetest.Request, _ string) error {
				if r == at {
					return err
				}
				return nil
			}
		}
	}
	for name, c := range map[string]struct {
		flaw func(*careless)
		want error
	}{
		"sound":                          {func(*careless) {}, nil},
		"no locks":                       {func(c *careless) { c.NoLocks = true }, ErrUnproved},
		"deletes what it calls locked":   {func(c *careless) { c.deletes = true }, ErrUnproved},
		"confirms renewals and has none": {func(c *careless) { c.forgetsRenewals = true }, ErrUnproved},
		"the key may not lock":           {failing(remotetest.Lock, remote.ErrRefused), remote.ErrRefused},
		"cannot list its versions":       {failing(remotetest.List, remote.ErrNoVersions), remote.ErrNoVersions},
		"a cap stops the deletion":       {failing(remotetest.Delete, remote.ErrCapped), remote.ErrCapped},
		"the deletion never arrives":     {failing(remotetest.Delete, remote.ErrAway), remote.ErrAway},
	} {
		bucket := careless{Memory: remotetest.NewMemory(time.Now)}
		c.flaw(&bucket)
		synctest.Test(t, func(t *testing.T) {
			if err := proveLocks(t.Context(), bucket, time.Now()); !errors.Is(err, c.want) {
				t.Errorf("%s: %v, want %v", name, err, c.want)
			}
		})
	}
}
