package dbrestore

import (
	"bytes"
	"context"
	"iter"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/dblog"
)

// IsRecord is the tablestore.PutFilter for the logs of all databases. It chooses each version once, when it is made:
// a rewind, a compaction and a later version write its row again, with the time that it had.
func IsRecord(row table.Row, at time.Time) bool {
	anyLog := bytes.TrimSuffix(bucket.Prefix(dblog.Bucket("")), []byte{0})
	if !bytes.HasPrefix(row.Key, anyLog) {
		return false
	}
	o, _ := bucket.VersionIn(row) // a row that cannot be read is no record
	if o == nil || !o.Current() || o.Modified.UnixMilli() != at.UnixMilli() {
		return false
	}
	size := sizeOf(row)
	return size == o.Size && size <= dblog.MaxRecord
}

func sizeOf(row table.Row) (size int64) {
	for _, c := range row.Chunks {
		size += int64(c.Size)
	}
	return size
}

// Archive implements dblog.Archive for one database.
type Archive struct {
	Feed     *tablestore.Feed // with the filter IsRecord
	Database string
	// From and To, unless zero, bound a search. It would otherwise go through the whole history of all buckets.
	From, To time.Time
	// Classify, unless nil, says of an error whether data is lost or out of reach.
	Classify func(error) error
}

func (a Archive) classified(err error) error {
	if err == nil || a.Classify == nil {
		return err
	}
	return a.Classify(err)
}

// Extent implements dblog.Archive.
func (a Archive) Extent(ctx context.Context) (first, last time.Time, err error) {
	first, last, err = a.Feed.Extent(ctx)
	if a.From.After(first) {
		first = a.From
	}
	if !a.To.IsZero() && a.To.Before(last) {
		last = a.To
	}
	return first, last, a.classified(err)
}

// Arrivals implements dblog.Archive.
func (a Archive) Arrivals(ctx context.Context, from, to time.Time) iter.Seq2[dblog.Arrival, error] {
	if a.From.After(from) {
		from = a.From
	}
	return func(yield func(dblog.Arrival, error) bool) {
		for p, err := range a.Feed.Puts(ctx, from, to) {
			if err != nil {
				yield(dblog.Arrival{}, a.classified(err))
				return
			}
			subject, _ := bucket.SubjectOf(p.Key)
			if subject.Bucket != dblog.Bucket(a.Database) {
				continue
			}
			read := func(ctx context.Context) ([]byte, error) {
				body, err := p.Content(ctx)
				return body, a.classified(err)
			}
			if !yield(dblog.Arrival{Key: subject.Key, At: p.At, Size: sizeOf(p.Row), Read: read}, nil) {
				return
			}
		}
	}
}
