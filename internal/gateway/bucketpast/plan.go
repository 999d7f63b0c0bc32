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

// Count is a number of current objects, with their size.
type Count struct{ Objects, Bytes int64 }

func (c *Count) add(o *bucket.Object) { c.Objects, c.Bytes = c.Objects+1, c.Bytes+o.Size }

// Plan says what a rewind changes.
type Plan struct {
	Existed, Exists bool // the bucket, then and now

	Back, Changed, Gone Count // Changed has the sizes of then
	Others              int64 // rows of old versions, delete markers, parts, uploads and settings
	Locked              int64 // versions that are locked now, and would go or get a weaker lock
	Access              bool  // the policy or the public access block changes, so the bucket may become public

	Complete bool      // no write before that time can be missing
	Began    time.Time // a whole second after all earlier writes and before all changes; a rewind to it undoes this one
}

// Empty reports whether the bucket is already as it was.
func (p Plan) Empty() bool { return p.Back.Objects+p.Changed.Objects+p.Gone.Objects+p.Others == 0 }

// PlanRewind compares a bucket in a table with its state at a time, and changes nothing. The error may be
// bucket.ErrNoBucket, or one of tablestore.OpenAt.
func PlanRewind(ctx context.Context, present table.Reader, l tablestore.Ledger, name string, to time.Time) (Plan, error) {
	past, err := tablestore.OpenAt(ctx, l, to, "", bucket.Prefix(name))
	if err != nil {
		return Plan{}, err
	}
	defer past.Close() // it removes a cache
	return compare(ctx, past, present, name, l.Now())
}

func compare(ctx context.Context, past *tablestore.Snapshot, present table.Reader, name string, now time.Time) (p Plan, err error) {
	p = Plan{Complete: past.Complete, Began: now.Truncate(time.Second).Add(time.Second)}
	if !bucket.ValidName(name) && !bucket.Internal(name) {
		return p, bucket.ErrName
	}
	then, err := open(ctx, past, name)
	if err != nil {
		return p, err
	}
	today, err := open(ctx, present, name)
	if err != nil {
		return p, err
	}
	p.Existed, p.Exists = then != nil, today != nil
	for d, err := range tablestore.Differences(ctx, past, present, bucket.Prefix(name)) {
		if err == nil {
			err = p.add(d, then)
		}
		if err != nil {
			return p, err
		}
	}
	if !p.Existed && !p.Exists && p.Empty() { // an interrupted rewind may have left rows
		return p, fmt.Errorf("%w, and did not at that time", bucket.ErrNoBucket)
	}
	return p, nil
}

// open returns a bucket that can be read at length, or nil if there is none.
func open(ctx context.Context, r table.Reader, name string) (*bucket.Bucket, error) {
	b, err := bucket.Open(tablestore.Paged(ctx, r), name)
	if errors.Is(err, bucket.ErrNoBucket) {
		return nil, nil
	}
	return b, err
}

func (p *Plan) add(d tablestore.Difference, then *bucket.Bucket) error {
	old, err := bucket.VersionIn(d.Then)
	if err != nil {
		return err
	}
	present, err := bucket.VersionIn(d.Now)
	if err != nil {
		return err
	}
	switch was, is := old != nil && old.Current(), present != nil && present.Current(); {
	case was && is:
		p.Changed.add(old)
	case was:
		p.Back.add(old)
	case is:
		p.Gone.add(present)
	default:
		p.Others++
		p.Access = p.Access || then != nil && (bucket.SetsAccess(d.Then) || bucket.SetsAccess(d.Now))
	}
	if present == nil {
		return nil
	}
	weakened, err := weakens(then, present, p.Began)
	if weakened {
		p.Locked++
	}
	return err
}

// weakens reports whether a version has a lock now that it did not have in the old bucket, which may be nil.
func weakens(then *bucket.Bucket, o *bucket.Object, now time.Time) (bool, error) {
	if (bucket.Lock{}).Covers(o.Lock, now) {
		return false, nil
	}
	if then == nil {
		return true, nil
	}
	old, err := then.Object(o.Key, o.Version())
	if bucket.Missing(err) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	return !bytes.Equal(old.Identity(), o.Identity()) || !old.Lock.Covers(o.Lock, now), nil
}
