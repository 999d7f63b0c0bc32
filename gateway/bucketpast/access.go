package bucketpast

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
)

// This file holds every form of rewind to the rule of package bucketaccess.

// guards makes a Guard for each pass over the changes of one rewind.
type guards func() *bucketaccess.Guard

// guardsBetween reads the settings of both times at once, so that the rewind's own changes do not count. Each bucket may be nil.
func guardsBetween(name string, then, today *bucket.Bucket) (guards, error) {
	earlier, err := bucketaccess.StateOf(then)
	if err != nil {
		return nil, err
	}
	present, err := bucketaccess.StateOf(today)
	if err != nil {
		return nil, err
	}
	return func() *bucketaccess.Guard { return bucketaccess.NewGuard(name, earlier, present, today) }, nil
}

// guards is guardsBetween for a rewind that keeps later work. The chosen time of a span is its beginning.
func (k *Keeper) guards(ctx context.Context, m mending) (guards, error) {
	past := m.repairs.Past
	if m.Undo != nil {
		settings := table.Selection{Prefixes: [][]byte{bucket.SettingsKey(m.Bucket)}}
		before, err := k.store.At(ctx, m.Undo.Since.Add(-time.Nanosecond), settings)
		if errors.As(err, new(*tablestore.TooEarlyError)) || errors.Is(err, tablestore.ErrFuture) { // the span has all changes, or none
			return guardsBetween(m.Bucket, nil, m.today)
		} else if err != nil {
			return nil, err
		}
		defer before.Close() // it removes a cache
		past = before
	}
	then, err := open(ctx, past, m.Bucket)
	if err != nil {
		return nil, err
	}
	return guardsBetween(m.Bucket, then, m.today)
}

// limited returns a repair with the rows that a Guard allows.
func limited(g *bucketaccess.Guard, r changes.Repair) (changes.Repair, error) {
	var rows []tablestore.Difference
	for _, d := range r.Rows {
		row, err := g.Limit(d)
		if err != nil {
			return r, err
		}
		d.Then = row
		if d.Differs() {
			rows = append(rows, d)
		}
	}
	r.Rows = rows
	if !slices.ContainsFunc(rows, isOfSubject) { // parts are written only for their versions
		r.Rows = nil
	}
	return r, nil
}

func isOfSubject(d tablestore.Difference) bool {
	_, ok := bucket.SubjectOf(d.Key())
	return ok
}

// changesAccess reports whether a change is about the policy, the public access block or the ACL of a bucket that stays.
func changesAccess(d tablestore.Difference) bool {
	if _, isSetting := bucket.SettingOf(d.Key()); !isSetting {
		return false
	}
	then, _ := bucket.AccessIn(d.Then) // the plan has read both
	now, _ := bucket.AccessIn(d.Now)
	if then != nil && now != nil {
		return !then.Equal(*now)
	}
	return bucket.SetsAccess(d.Key())
}
