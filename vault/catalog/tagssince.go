package catalog

import (
	"context"
	"slices"
	"time"
)

// TagsChanged returns a function that lists the tags of a snapshot which records from a time on have added or removed.
func (cat *Catalog) TagsChanged(ctx context.Context) (func(s Snapshot, since time.Time) []string, error) {
	b, err := cat.tagBook(ctx, Filter{})
	return func(s Snapshot, since time.Time) []string {
		tags := newTagSet(nil)
		for _, c := range b.changesOf(&s) {
			if !c.record.at.Before(since) {
				tags.add(slices.Concat(c.Add, c.Remove))
			}
		}
		return tags.list()
	}, err
}
