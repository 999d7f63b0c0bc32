package locked

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// holdDelay is how long after a lock its hold is expected at the latest.
const holdDelay = 48 * time.Hour

// OpenAt reads a bucket at a time whose commits have gone. It has, of each key, the newest locked version that was
// written by then. If there is none, the error is early.
func OpenAt(
	ctx context.Context, commits tablestore.Commits, name string, early *tablestore.TooEarlyError, dir string,
) (*tablestore.Snapshot, error) {
	c := timeChoice{prefix: bucket.Prefix(name), at: early.At}
	s, err := tablestore.OpenKept(ctx, commits, dir, nil, c.choose)
	if err != nil {
		return nil, errors.Join(early, err)
	}
	if c.found {
		return s, nil
	}
	if err = early; !s.Complete {
		err = fmt.Errorf("%w; holds may keep locked versions, but %w", early, table.ErrUnavailable)
	}
	return nil, errors.Join(err, s.Close())
}

// timeChoice makes one bucket of the rows that holds keep.
type timeChoice struct {
	prefix []byte
	at     time.Time
	found  bool
}

// choose keeps a stolen device from hiding a locked version behind one that it has dated back.
//
// SPEC: A commit that was certified more than two days after the time only adds keys that earlier commits lack.
func (c *timeChoice) choose(chosen table.View, from tablestore.Commit, row table.Row) (none table.Row, err error) {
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
