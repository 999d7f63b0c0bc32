package locked

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// atOnce is how many versions are put back at the same time, so that their transactions share records.
const atOnce = 16

// Selection chooses locked versions of one bucket.
type Selection struct {
	Bucket  string
	Prefix  string           // of their keys
	Version bucket.VersionID // empty for all
}

// Has reports whether a version of the bucket is chosen.
func (s Selection) Has(v Version) bool {
	return strings.HasPrefix(v.Key, s.Prefix) && (s.Version == "" || v.Version() == s.Version)
}

// Outcome counts the versions that were put back, or would be.
type Outcome struct {
	Chosen    int64  // all locked versions of the Selection
	Returned  int64  // that were dropped
	Bytes     int64  // of those
	Relocked  int64  // that had a weaker lock
	Uncovered int64  // that were below delete markers, and are current again
	Failed    int64  // that cannot be read, or whose ID is taken
	Failure   string // names the first of those
}

// Empty reports whether there was nothing to put back.
func (o Outcome) Empty() bool { return o.Returned+o.Relocked+o.Uncovered+o.Failed == 0 }

func (v Version) covered() bool { return v.Newest && v.State != Dropped && !v.Current() }

func (o *Outcome) add(v Version, failure error) {
	if failure != nil {
		o.Failed, o.Failure = o.Failed+1, cmp.Or(o.Failure, fmt.Sprintf("version %s of %q: %v", v.Version(), v.Key, failure))
		return
	}
	switch v.State {
	case Dropped:
		o.Returned, o.Bytes = o.Returned+1, o.Bytes+v.Size
	case Unlocked:
		o.Relocked++
	case Current, Hidden:
	}
	if v.covered() {
		o.Uncovered++
	}
}

// PutBack returns the chosen versions to the store that is the Set's present table. A nil store only counts them.
// A version that fails stops no other, unless the store accepts no writes. The same call finishes an interrupted one.
//
// SPEC: Putting back returns a dropped version with its ID, date, metadata and lock, and restores a weakened lock. ... If only delete
// markers are newer than a locked version, it removes them.
func (s *Set) PutBack(ctx context.Context, store table.Store, chosen Selection) (out Outcome, err error) {
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for v, err := range s.Versions(ctx, chosen.Bucket) {
		if err != nil {
			group.Go(func() error { return err })
		}
		if err != nil || !chosen.Has(v) {
			continue
		}
		group.Go(func() (err error) {
			if store != nil {
				err = s.putBackOne(ctx, store, v)
			}
			if err != nil && (ctx.Err() != nil || !errors.As(err, new(unreadable)) && !errors.Is(err, bucket.ErrIDTaken)) {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			out.Chosen++
			out.add(v, err)
			return nil
		})
	}
	err = group.Wait()
	return out, err
}

func (s *Set) putBackOne(ctx context.Context, store table.Store, v Version) (err error) {
	if v.State == Dropped || v.State == Unlocked {
		err = PutBack(ctx, store, s, v)
	}
	for done := !v.Newest || v.Served(); !done && err == nil; {
		err = bucket.Update(ctx, store, v.Bucket, func(e *bucket.Editor) (err error) {
			done, err = e.Uncover(v.Object)
			return err
		})
	}
	return err
}

// PutBack gives a store a version with its ID, date, metadata and lock, and creates its bucket if that is missing.
// The content of a dropped version is copied from its Set. Any other version must be in the store, and only gets its lock.
func PutBack(ctx context.Context, store table.Store, from table.Reader, v Version) error {
	o := *v.Object
	if v.State != Dropped {
		return bucket.Update(ctx, store, v.Bucket, func(e *bucket.Editor) error { return relock(e, v) })
	}
	for part, err := range v.Parts {
		if err == nil {
			err = copyRow(ctx, store, from, v, part, func(e *bucket.Editor, row table.Row) error { return e.ReinstatePart(&o, row) })
		}
		if err != nil {
			return err
		}
	}
	return copyRow(ctx, store, from, v, v.Row, func(e *bucket.Editor, row table.Row) error {
		o.Chunks = row.Chunks
		return e.Reinstate(o)
	})
}

// relock does nothing if the version was deleted meanwhile. It then counts as dropped the next time.
func relock(e *bucket.Editor, v Version) error {
	o, err := e.Object(v.Key, v.Version())
	if bucket.Missing(err) || err == nil && !bytes.Equal(o.Identity(), v.Identity()) {
		return nil
	}
	if err == nil {
		err = e.EnableLock()
	}
	if err != nil {
		return err
	}
	return e.Reinstate(*v.Object)
}

// unreadable is a failure of a version's own content.
type unreadable struct{ error }

func (u unreadable) Unwrap() error { return u.error }

// copyRow appends a row's content to the store, and gives put the row with its new chunks.
func copyRow(
	ctx context.Context, s table.Store, from table.Reader, v Version, row table.Row, put func(*bucket.Editor, table.Row) error,
) error {
	u := s.NewUpload()
	defer u.Close()
	var refused error
	err := from.Read(ctx, row.Chunks, func(_ int, plain []byte) error {
		refused = u.Add(ctx, plain)
		return refused
	})
	if err != nil {
		return cmp.Or(refused, error(unreadable{err}))
	}
	return s.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.EditFor(tx, v.Held)
		if err != nil {
			return err
		}
		row.Chunks = tx.Chunks(u)
		return put(e, row)
	})
}
