package gateway

import (
	"context"
	"errors"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
	"holdfast/internal/gateway/bucketvault"
)

// CreateBucket makes a private bucket of a name, and reports false if it exists.
func CreateBucket() Task[string, bool] {
	run := func(ctx context.Context, s *bucketvault.Store, name string, _ Streams) (bool, error) {
		err := s.Update(ctx, func(tx table.Tx) error {
			_, err := bucket.Create(tx, name, bucket.Settings{})
			return err
		})
		if errors.Is(err, bucket.ErrExists) {
			return false, nil
		}
		return err == nil, err
	}
	return Task[string, bool]{Name: "create-bucket", Writes: true, Run: run}
}
