package bucketcopy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/gateway/bucketvault"
	"holdfast/snapshot/loss"
)

// Losses are the open losses of a source, which a move carries.
type Losses struct {
	loss.Book
	OpenAt func(context.Context, time.Time) (*Source, error)
}

// copyLosses takes the destination through each kept state that it lacks, and gives it the source's book with the times
// at which it had them. So the same alarms go on there, and the copy itself raises none.
func copyLosses(ctx context.Context, to *bucketvault.Store, o Options) error {
	if o.Losses == nil {
		return nil
	}
	carried, err := to.Losses.Suspend(ctx)
	if err != nil {
		return err
	}
	book, times := o.Losses.Clone(), map[int64]int64{}
	book.End(func(l loss.InBucket) bool { return slices.Contains(o.Skip, l.Bucket) })
	for i, l := range book.Losses {
		if at := slices.IndexFunc(carried.Losses, func(c loss.InBucket) bool { return c.Key() == l.Key() && !c.Expired }); at >= 0 {
			times[l.Since] = carried.Losses[at].Since
		}
		if _, done := times[l.Since]; l.Kept && !done {
			if times[l.Since], err = copyStateBefore(ctx, l, to, o); err != nil {
				return fmt.Errorf("carry the state before the loss in bucket %s; to leave it behind, accept that loss: %w", l.Bucket, err)
			}
		}
		book.Losses[i].MoveTo(cmp.Or(times[l.Since], l.Since))
		book.Losses[i].Expired = times[l.Since] == 0
	}
	book.News, book.Returned = nil, nil // their times are of the source
	return to.Losses.Adopt(ctx, book)
}

// copyStateBefore returns the time at which the destination has the state, or 0 if that cannot be opened.
func copyStateBefore(ctx context.Context, l loss.InBucket, to *bucketvault.Store, o Options) (int64, error) {
	then, err := o.Losses.OpenAt(ctx, time.UnixMilli(l.Since))
	if err != nil {
		o.Lost(Loss{Bucket: l.Bucket, Key: "*", Version: bucket.Null, Err: fmt.Errorf("open the state before its sudden loss: %w", err)})
		return 0, ctx.Err()
	}
	defer then.Close()
	done, err := mirrorAll(ctx, then, to.Store, to.Store, o)
	for _, b := range done {
		err = cmp.Or(err, b.Refused)
	}
	if err == nil {
		_, err = to.Commit(ctx)
	}
	if err != nil {
		return 0, err
	}
	end := to.Vault.Now().Truncate(time.Second).Add(time.Second) // a rewind goes to the end of a second
	select {
	case <-time.After(end.Sub(to.Vault.Now()) + 10*time.Millisecond):
	case <-ctx.Done():
	}
	return end.UnixMilli() - 1, ctx.Err()
}
