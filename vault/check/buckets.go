package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/bucket/tablestore"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/datakind"
)

// checkBuckets looks up every chunk of the buckets and their holds, and reads a share of them. It syncs first: the rest
// of a check can take hours, in which the gateway commits.
func checkBuckets(ctx context.Context, s *vault.Session, o Options, h *Health) error {
	st, err := s.Replica.Sync(ctx)
	if err != nil {
		return err
	}
	t, err := bucketview.OpenWithHolds(ctx, s.Replica, st)
	if errors.Is(err, tablestore.ErrNoTable) {
		h.handleBuckets(nil)
		return nil
	} else if err != nil {
		return err
	}
	defer t.Close()
	names, err := t.Names(ctx)
	if err != nil {
		return err
	}
	found, err := t.Check(ctx, bucketview.CheckOptions{Share: o.ReadData, Short: h.short, Found: h.name, Incomplete: o.IncompleteRoot})
	h.Buckets, h.Chunks, h.Missing = len(names), h.Chunks+found.Chunks, h.Missing+found.Missing
	if err != nil {
		return err
	}
	if err := countBuckets(ctx, h, t); err != nil {
		return err
	}
	if len(found.Unread) > 0 {
		return fmt.Errorf("%d of their logs cannot be read: %w", len(found.Unread), found.Unread[slices.Min(slices.Collect(maps.Keys(found.Unread)))])
	}
	return nil
}

// countBuckets returns an error if the table or its holds may have more than was counted.
func countBuckets(ctx context.Context, h *Health, t *bucketview.Table) error {
	set, err := t.Locked(ctx)
	if err != nil {
		return err
	}
	counts, err := bucketview.Count(ctx, set)
	if err != nil {
		return err
	}
	h.handleBuckets(counts)
	if set.Doubt != nil {
		h.Kinds.Leave("a hold cannot be read", datakind.LockedVersions)
	}
	if t.Doubt != nil {
		h.Kinds.Leave("the newest state of the buckets cannot be read whole", datakind.InBuckets()...)
	}
	return cmp.Or(t.Doubt, set.Doubt)
}

func (h *Health) handleBuckets(counts bucketview.Counts) {
	for _, k := range datakind.InBuckets() {
		h.Kinds.Of(k).LeftOut = ""
		h.Kinds.Handle(k, counts[k])
	}
}
