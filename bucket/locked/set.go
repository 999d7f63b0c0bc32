package locked

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

// ErrHolds says that a Set may lack versions.
var ErrHolds = errors.New("locked versions may be missing, since not all holds of the buckets can be read")

// Config says where a Set is read from.
type Config struct {
	Commits tablestore.Commits
	Present table.Reader         // the buckets as they are now
	Held    func(ident.CID) bool // whether a commit has ever had a hold; nil opens every commit
	Now     time.Time            // a retention that has ended by then protects nothing
	Dir     string               // for a temporary table; empty is the system's folder
	Explain func(error) error    // rewords the error of a read from the holds; may be nil
}

// Set is the versions of all buckets, together with those that only holds keep. As a table.Reader it shows the
// present table, and reads the chunks of every Version. The caller closes it.
type Set struct {
	Doubt error // ErrHolds, or nil

	present table.Reader
	kept    *tablestore.Snapshot
	now     time.Time
	explain func(error) error
}

var _ table.Reader = (*Set)(nil)

// Open reads the rows of all holds, and none of their content.
func Open(ctx context.Context, c Config) (*Set, error) {
	g := gatherer{now: c.Now}
	kept, err := tablestore.OpenKept(ctx, c.Commits, c.Dir, c.Held, g.choose)
	if err != nil {
		return nil, fmt.Errorf("read the holds of the buckets: %w", err)
	}
	s := &Set{present: c.Present, kept: kept, now: c.Now, explain: c.Explain}
	if !kept.Complete {
		s.Doubt = ErrHolds
	}
	return s, nil
}

// Close removes the temporary table, and leaves the present one open.
func (s *Set) Close() { _ = s.kept.Close() } // it only removes a cache

// View implements table.Reader.
func (s *Set) View(ctx context.Context, read func(table.View) error) error {
	return s.present.View(ctx, read)
}

// ViewHolds shows rows that name every chunk which the holds keep. Their keys and values mean nothing to the caller.
func (s *Set) ViewHolds(ctx context.Context, read func(table.View) error) error {
	return s.kept.View(ctx, read)
}

// Segment returns the segment of a chunk's log; false if the chunk is one of the present table.
func (s *Set) Segment(log uint64) (segment ident.CID, held bool) {
	if log&heldLog == 0 {
		return segment, false
	}
	segment, _ = s.kept.Segment(log &^ heldLog)
	return segment, true
}

// Read implements table.Reader.
func (s *Set) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	for done := 0; done < len(chunks); {
		mark, some, from := chunks[done].Log&heldLog, chunks[done:], s.present
		if n := slices.IndexFunc(some, func(c table.Chunk) bool { return c.Log&heldLog != mark }); n > 0 {
			some = some[:n]
		}
		if mark != 0 {
			some, from = toggled(some), s.kept
		}
		err := from.Read(ctx, some, func(i int, plain []byte) error { return f(done+i, plain) })
		if err != nil && mark != 0 && s.explain != nil {
			err = s.explain(err)
		}
		if err != nil {
			return err
		}
		done += len(some)
	}
	return nil
}

// Names lists the buckets of the present table, and those of which only holds keep versions.
func (s *Set) Names(ctx context.Context) (names []string, err error) {
	for b, err := range bucket.All(tablestore.Paged(ctx, s.present), "") {
		if err != nil {
			return nil, err
		}
		names = append(names, b.Name)
	}
	for from := []byte{versionRows}; ; {
		name, found, err := s.heldBucket(ctx, from)
		if err != nil || !found {
			return slices.Compact(slices.Sorted(slices.Values(names))), err
		}
		names, from = append(names, name), append(versionKey(bucket.Prefix(name)), 0xff)
	}
}

// heldBucket returns the bucket of the first version that the holds have from a key on.
func (s *Set) heldBucket(ctx context.Context, from []byte) (name string, found bool, err error) {
	for row, err := range tablestore.Paged(ctx, s.kept).Scan(from) {
		if err != nil {
			return "", false, err
		}
		r, err := parseRecord(row)
		if err != nil {
			return "", false, err
		}
		return r.Bucket, true, nil
	}
	return "", false, nil
}
