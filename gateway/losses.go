package gateway

import (
	"context"
	"slices"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/gateway/bucketvault"
	"holdfast/health/lossalarm"
	"holdfast/snapshot/loss"
)

// watchLosses reports sudden losses in the buckets, and locked versions that a rewind has dropped.
func (g *Gateway) watchLosses(ctx context.Context, s *bucketvault.Store) error {
	s.Losses.Run(ctx, func(book loss.Book) {
		g.report(lossalarm.BucketLoss, lossalarm.OfBuckets(book)...)
		g.report(lossalarm.PrefixGone, lossalarm.OfNews(book.News)...)
		book.Drops = slices.DeleteFunc(book.Drops, func(d loss.Drop) bool { return d.Accepted })
		g.report(lossalarm.LocksDropped, lossalarm.OfDrops(book)...)
	})
	return nil
}

// watchAsTrustee reports the sudden losses that this gateway finds itself.
func (g *Gateway) watchAsTrustee(ctx context.Context) error {
	losses, censuses := g.cfg.Home.TrusteeFiles(g.cfg.Name)
	t := bucketloss.NewTrustee(losses, censuses, withoutRepeats(g.cfg.Options.Warn))
	t.Run(ctx, func() *tablestore.Store {
		if s := g.Store(); s != nil {
			return s.Store
		}
		return nil
	}, func(b lossalarm.TrusteeBook) {
		g.report(lossalarm.TrusteeLoss, b.Concerns()...)
		g.report(lossalarm.PrefixGone, lossalarm.OfNews(b.News)...)
	})
	return nil
}

// DecideLoss records what a person says about the sudden losses of a bucket, and returns what that has ended.
func DecideLoss() Task[bucketloss.Decision, loss.Book] {
	run := func(ctx context.Context, s *bucketvault.Store, d bucketloss.Decision, _ Streams) (loss.Book, error) {
		return s.Losses.Decide(ctx, d)
	}
	return Task[bucketloss.Decision, loss.Book]{Name: "decide-loss", Writes: true, Run: run}
}
