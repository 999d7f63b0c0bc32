package gateway

import (
	"context"
	"errors"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/s3"
	"holdfast/internal/remedy"
)

// Creation asks for a bucket. At most one of its flags is set, and that also changes a bucket that exists.
type Creation struct {
	Name                              string
	IgnorePublicACLs, AllowPublicACLs bool
}

// CreateBucket makes a private bucket, and reports false if it exists.
func CreateBucket() Task[Creation, bool] {
	run := func(ctx context.Context, s *bucketvault.Store, c Creation, _ Streams) (isNew bool, _ error) {
		err := s.Update(ctx, func(tx table.Tx) error {
			e, err := bucket.Edit(tx, c.Name)
			isNew = errors.Is(err, bucket.ErrNoBucket)
			if isNew {
				e, err = s3.CreateBucket(tx, c.Name, bucket.Settings{})
			}
			switch {
			case err != nil:
				return err
			case c.IgnorePublicACLs:
				return s3.IgnorePublicACLs(e)
			case c.AllowPublicACLs:
				return s3.AllowPublicACLs(e)
			}
			return nil
		})
		return isNew, err
	}
	return Task[Creation, bool]{Name: "make-bucket", Writes: true, Run: run}
}

// makeBuckets makes those of Config.Buckets that are missing. It comes before the gateway is ready, so the first client finds them.
func (g *Gateway) makeBuckets(ctx context.Context, s *bucketvault.Store) {
	if g.cfg.ReadOnly || g.cfg.Standby {
		return
	}
	for _, name := range g.cfg.Buckets {
		absent := s.View(ctx, func(v table.View) error {
			_, err := bucket.Open(v, name)
			return err
		})
		if absent == nil {
			continue
		}
		if _, err := CreateBucket().run(ctx, s, Creation{Name: name}, Streams{}); err != nil {
			g.warn("bucket %s was not made: %v; next: %v", name, err, remedy.Command{"bucket", "create", name})
			return
		}
	}
}
