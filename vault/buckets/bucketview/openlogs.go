package bucketview

import (
	"context"
	"fmt"

	"holdfast/bucket/tablestore"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/replica"
)

// OpenLogsAreWhole reports whether the seats that answer can deliver all acknowledged writes that no commit has yet. Sync
// has to be called before. The error wraps ErrUnchecked.
func OpenLogsAreWhole(ctx context.Context, rep *replica.Replica) (bool, error) {
	s := Inspect(ctx, rep)
	if s == nil || s.Deleted {
		return true, nil
	}
	if s.Blind {
		return false, s.Doubt()
	}
	l := commits.AsOf(rep, poll.Standing{})
	defer l.Close()
	whole, err := tablestore.OpenLogsAreWhole(ctx, l)
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	return whole, nil
}
