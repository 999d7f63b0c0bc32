package bucketpast

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
)

// holdDelay is how long after a lock its hold is expected at the latest.
const holdDelay = 2 * day

// Past is a table that has a bucket as it was at some time. It must be closed.
type Past struct {
	*tablestore.Snapshot
	// OnlyLocked is not nil if the commits of that time have gone. The table then has only what holds keep: of each key
	// the newest locked version that was written by then.
	OnlyLocked *tablestore.TooEarlyError
}

// OpenAt reads the table at a time, for the sake of one bucket. Dir and the errors are those of tablestore.OpenAt.
func OpenAt(ctx context.Context, l tablestore.Ledger, name string, at time.Time, dir string) (*Past, error) {
	s, err := tablestore.OpenAt(ctx, l, at, dir)
	if err == nil {
		return &Past{Snapshot: s}, nil
	}
	early, ok := errors.AsType[*tablestore.TooEarlyError](err)
	if !ok {
		return nil, err
	}
	c := lockedChoice{prefix: bucket.Prefix(name), at: at}
	if s, err = tablestore.OpenKept(ctx, l, dir, c.choose); err != nil {
		return nil, errors.Join(early, err)
	}
	if c.found {
		return &Past{s, early}, nil
	}
	if err = early; !s.Complete {
		err = fmt.Errorf("%w; holds may keep locked versions, but %w", early, table.ErrUnavailable)
	}
	return nil, errors.Join(err, s.Close())
}

// lockedChoice makes one bucket of the rows that holds keep.
type lockedChoice struct {
	prefix []byte
	at     time.Time
	found  bool
}

// choose keeps a stolen device from hiding a locked version behind one that it has dated back.
//
// SPEC: A commit that was certified more than two days after the time only adds keys that earlier commits lack.
func (c *lockedChoice) choose(chosen table.View, from tablestore.Commit, row table.Row) (none table.Row, err error) {
	if !bytes.HasPrefix(row.Key, c.prefix) {
		return none, nil
	}
	o, err := bucket.VersionIn(row)
	if err != nil || o != nil && (o.Marker || o.Modified.After(c.at)) {
		return none, err
	}
	if o != nil {
		row, c.found = o.AsCurrent(), true
	}
	before, found, err := chosen.Get(row.Key)
	if err != nil || !found {
		return row, err
	}
	if o == nil || from.Time.After(c.at.Add(holdDelay)) {
		return none, nil
	}
	if other, err := bucket.VersionIn(before); err != nil || !o.Follows(other) {
		return none, err
	}
	return row, nil
}
