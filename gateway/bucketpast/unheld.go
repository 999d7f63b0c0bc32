package bucketpast

import (
	"context"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
)

// Unheld reports whether a locked version still waits for its first hold. It reads only the table.
func Unheld(ctx context.Context, s *tablestore.Store, now time.Time) (bool, error) {
	v := tablestore.Paged(ctx, s)
	for h, err := range bucket.Locked(v, now) {
		if err != nil {
			return false, err
		}
		if _, marked, err := v.Get(markKey(h.Object)); err != nil || !marked {
			return err == nil, err
		}
	}
	return false, nil
}
