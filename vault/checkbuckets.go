package vault

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/vault/bucketview"
)

// checkBuckets looks up every chunk of the buckets, and reads a share of them. It syncs first: the rest of a check can
// take hours, in which the gateway commits.
func (s *Session) checkBuckets(ctx context.Context, share float64, h *Health) error {
	st, err := s.Sync(ctx)
	if err != nil {
		return err
	}
	t, err := bucketview.Open(ctx, s.Replica, st)
	if errors.Is(err, tablestore.ErrNoTable) {
		return nil
	} else if err != nil {
		return err
	}
	defer t.Close()
	names, err := t.Names(ctx)
	if err != nil {
		return err
	}
	found, err := t.Check(ctx, share)
	h.Buckets, h.Chunks, h.Missing = len(names), h.Chunks+found.Chunks, h.Missing+found.Missing
	switch {
	case err != nil:
		return err
	case len(found.Unread) > 0:
		return fmt.Errorf("%d of their logs cannot be read: %w", len(found.Unread), found.Unread[slices.Min(slices.Collect(maps.Keys(found.Unread)))])
	}
	return t.Doubt
}
