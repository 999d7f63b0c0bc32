package changes

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Comparison names two states of a Place.
type Comparison struct {
	Place
	From, To time.Time
	Stamps   bool // each difference gets the Stamp of its last change, as far as that is known
}

// Diff gives each setting and current object that differs to a function, by key. The error may be bucket.ErrNoBucket, or
// one of tablestore.OpenAt.
func (src Source) Diff(ctx context.Context, c Comparison, each func(Change) error) (known Coverage, err error) {
	only := table.Selection{Prefixes: c.currentRows()}
	then, err := tablestore.SelectAt(ctx, src.Ledger, c.From, src.Dir, only)
	if err != nil {
		return known, err
	}
	defer then.Close() // it removes a cache
	now, err := tablestore.SelectAt(ctx, src.Ledger, c.To, src.Dir, only)
	if err != nil {
		return known, err
	}
	defer now.Close()
	if err := anyHas(ctx, c.Bucket, then, now); err != nil {
		return known, err
	}
	log, err := newEditLog(src.Dir)
	if err != nil {
		return known, err
	}
	defer log.Close()
	known.Complete = then.Complete && now.Complete
	if c.Stamps {
		if known.From, err = src.logStamps(ctx, c, log); err != nil {
			return known, err
		}
	}
	return known, c.list(tablestore.Differences(ctx, then, now, c.currentRows()...), log, each)
}

// logStamps returns Coverage.From.
func (src Source) logStamps(ctx context.Context, c Comparison, log editLog) (time.Time, error) {
	known, err := src.History(ctx, c.Place, Choice{Since: c.From.Add(time.Nanosecond), Until: c.To}, func(change Change) error {
		if change.Kind == Versions {
			return nil
		}
		return log.add(edit{subject: bucket.Subject{Bucket: c.Bucket, Key: change.Key, Setting: change.Kind == Setting}, Stamp: change.Stamp})
	})
	if errors.As(err, new(*tablestore.TooEarlyError)) || errors.Is(err, bucket.ErrNoBucket) {
		return c.To, nil
	}
	return known.From, err
}

func (c Comparison) list(differences iter.Seq2[tablestore.Difference, error], log editLog, each func(Change) error) error {
	next, stop := iter.Pull2(log.all())
	defer stop()
	e, failure, more := next()
	var settings []bucket.Subject // the main ones have two rows
	for d, err := range differences {
		if err != nil {
			return err
		}
		s, ok := c.subjectOf(d)
		if !ok || slices.Contains(settings, s) {
			continue
		} else if s.IsMain() {
			settings = append(settings, s)
		}
		change, err := Describe(s, d)
		for ; more && failure == nil && bytes.Compare(e.subject.RowKey(), s.RowKey()) <= 0; e, failure, more = next() {
			if e.subject == s {
				change.Stamp = e.Stamp
			}
		}
		if err = errors.Join(err, failure); err != nil {
			return err
		}
		if err := each(change); err != nil {
			return err
		}
	}
	return nil
}
