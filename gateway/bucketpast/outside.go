package bucketpast

import (
	"context"
	"errors"
	"iter"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
)

// ErrSkip is the answer of HoldOutside's bring for a version that it cannot store.
var ErrSkip = errors.New("the version is passed over")

// HoldOutside gives holds to locked versions of another vault that are not in this one's buckets, or not with that lock.
// Bring is called for each version that lacks its holds. It returns the version with chunks of this store, which rows must
// name until HoldOutside returns.
func (k *Keeper) HoldOutside(ctx context.Context, all iter.Seq2[bucket.Held, error], bring func(bucket.Held) (bucket.Held, error)) error {
	select {
	case k.holding <- struct{}{}:
		defer func() { <-k.holding }()
	case <-ctx.Done():
		return ctx.Err()
	}
	kept, err := k.vault.Holds(ctx)
	if err != nil {
		return err
	}
	now, strict := k.vault.Now(), time.Duration(k.vault.Charter().StrictHolds)*time.Second
	b, n := batch{}, 0
	for h, err := range all {
		if err != nil {
			return err
		}
		mark, _, err := tablestore.Paged(ctx, k.store).Get(markKey(h.Object))
		if want, due := wanted(h.Lock, holdsOf(mark, kept), now, strict); err == nil && due {
			if h, err = bring(h); err == nil {
				err = k.gather(ctx, &b, h, want, &n)
			}
		}
		if err != nil && !errors.Is(err, ErrSkip) {
			return err
		}
	}
	return k.hold(ctx, b.groups, &n)
}
