package announce

import (
	"context"
	"errors"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/lossalarm"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/news"
)

// Listing is the news of a vault, as holdfast news and the page show them.
type Listing struct {
	News   []news.News
	Unsure error // too few members have answered to rule out requests
	Err    error // why some may be missing
}

// List returns the news that are not acknowledged, or all. After an error there is no listing.
func List(ctx context.Context, a *cli.App, s *vault.Session, all bool) (l Listing, _ error) {
	cases, heard, err := s.Requests.CasesHeard(ctx)
	if err != nil {
		return l, err
	}
	read := s.News.News
	if all {
		read = s.News.AllNews
	}
	l.News, l.Err = read(ctx, cases)
	l.News, l.Unsure = WithVisitorsNews(ctx, a, s, l.News), heard.Enough()
	ends := cli.EndNews(s.Inspector.Ends(ctx), s.Replica.Charter(), s.Replica.Council().Now())
	ends = append(ends, returns(ctx, a, s)...)
	if !all {
		ends, _ = s.News.Unseen(ends) // News has reported a file that cannot be written
	}
	l.News = append(l.News, ends...)
	return l, nil
}

// IsComplete reports whether no news can be missing.
func (l Listing) IsComplete() bool { return errors.Join(l.Err, l.Unsure) == nil }

// returns lists the sudden losses whose data is back.
func returns(ctx context.Context, a *cli.App, s *vault.Session) []news.News {
	book, _ := lossalarm.BookOf(bucketview.Inspect(ctx, s.Replica)) // status reports buckets that cannot be read
	all, err := lossalarm.Returns(ctx, s, book)
	if err != nil {
		a.WarnAs(messages.WarnUnchecked, "the news may lack sudden losses whose data is back: %v", err)
	}
	return all
}
