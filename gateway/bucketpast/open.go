package bucketpast

import (
	"context"
	"errors"
	"time"

	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Past is a table that has a bucket as it was at some time. It must be closed.
type Past struct {
	*tablestore.Snapshot
	// OnlyLocked is not nil if the commits of that time have gone. The table then has only what holds keep: of each key
	// the newest locked version that was written by then.
	OnlyLocked *tablestore.TooEarlyError
}

// Wanted is a bucket, and the rows that its reader needs.
type Wanted struct {
	Bucket string
	Rows   table.Selection
}

// OpenAt reads the table at a time, for the sake of one bucket. Dir and the errors are those of tablestore.OpenAt.
func OpenAt(ctx context.Context, l tablestore.Ledger, w Wanted, at time.Time, dir string) (*Past, error) {
	s, err := tablestore.SelectAt(ctx, l, at, dir, w.Rows)
	if err == nil {
		return &Past{Snapshot: s}, nil
	}
	early, ok := errors.AsType[*tablestore.TooEarlyError](err)
	if !ok {
		return nil, err
	}
	if s, err = locked.OpenAt(ctx, l, w.Bucket, early, dir); err != nil {
		return nil, err
	}
	return &Past{s, early}, nil
}
