//go:build slow

package bucketloss

import (
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
)

func TestALoneRewindOfAPrefixLeavesTheListingToTheNextWriter(t *testing.T) {
	for rewound, losses := range map[string]int{"m/": 0, "late/": 1} {
		onPlatform(t, func(p *platform) {
			ctx, gateway := p.t.Context(), New(p.writer, p)
			p.check(gateway.look(ctx, time.Now()))
			gateway.buckets[shop].Tracker.Tally.Items = 2 * mostChanged
			p.check(gateway.save(ctx, true))
			p.pass(time.Minute)

			command := New(p.writer, p)
			resume, err := command.Rewinding(ctx, Rewind{Bucket: shop, Prefix: rewound, Changes: func(yield func(tablestore.Difference, error) bool) {
				for o, err := range bucket.Objects(ctx, p.writer, shop, rewound) {
					p.check(err)
					yield(tablestore.Difference{Now: o.AsCurrent()}, nil)
				}
			}})
			p.check(err)
			p.remove("m/")
			p.check(resume(true))
			if command.Close(ctx); command.seen != (tablestore.Version{}) {
				p.t.Error("the command has listed the table")
			}
			next := New(p.writer, p)
			p.check(next.look(ctx, time.Now()))
			p.pass(time.Minute)
			book, err := next.Look(ctx) // news waits for a second look
			if len(book.News) > 0 {
				p.t.Errorf("a rewind of %s has made news: %v", rewound, book.News)
			}
			if p.check(err); len(book.Losses) != losses {
				p.t.Errorf("m/ has gone during a rewind of %s: %d losses, want %d", rewound, len(book.Losses), losses)
			}
		})
	}
}
