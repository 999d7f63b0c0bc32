package overview

import (
	"context"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/tablestore"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/local"
)

const (
	changePeriods = 48
	mostAuthors   = 10
)

// Changes is what has happened in a bucket lately.
type Changes struct {
	changes.Coverage
	Since, Until time.Time
	Periods      [changePeriods]changes.Sum // of equal length
	Authors      []*changes.Sum             // those that have deleted and replaced most
	AllAuthors   int
}

// Changes reads the history of a bucket for a span that ends now.
func (v Vault) Changes(ctx context.Context, bucket string, span time.Duration) (c Changes, err error) {
	s, standing, err := v.synced(ctx, local.Options{Reads: true})
	if err != nil {
		return c, err
	}
	defer s.Close()
	if err := s.Replica.CheckRead(); err != nil {
		return c, err
	}
	authors := changes.Sums{}
	err = bucketview.WithLedger(s.Replica, standing, func(l tablestore.Ledger, dir string) (err error) {
		c.Until = l.Now()
		c.Since = c.Until.Add(-span)
		source, chosen := changes.Source{Ledger: l, Dir: dir}, changes.Choice{Since: c.Since, Until: c.Until}
		c.Coverage, err = source.History(ctx, changes.Place{Bucket: bucket}, chosen, func(one changes.Change) error {
			c.Periods[min(one.Time.Sub(c.Since)/(span/changePeriods), changePeriods-1)].Add(one)
			authors.Add(changes.ByAuthor(one), one)
			return nil
		})
		return err
	})
	c.AllAuthors = len(authors)
	c.Authors = authors.Sorted()[:min(len(authors), mostAuthors)]
	return c, err
}
