package announce

import (
	"context"
	"errors"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/textfile"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/visit"
)

// SyncedOrNews is synced for the commands that show news. Metrics names their file, if any.
func SyncedOrNews(ctx context.Context, a *cli.App, o local.Options, metrics string) (*vault.Session, poll.Standing, error) {
	if err := a.RefuseUnmounted(a.VaultRef()); err != nil {
		return nil, poll.Standing{}, err
	}
	s, err := a.OpenWith(ctx, o)
	if err != nil {
		return nil, poll.Standing{}, err
	}
	st, err := s.Replica.Sync(ctx)
	if err != nil {
		defer s.Close()
		return nil, st, TellNewsDespite(ctx, a, s, metrics, err)
	}
	a.WarnStanding(st)
	return s, st, nil
}

// TellNewsDespite shows the news after a command has failed, and returns the failure.
func TellNewsDespite(ctx context.Context, a *cli.App, s *vault.Session, metrics string, failure error) error {
	var told []news.News
	switch {
	case ctx.Err() != nil, errors.Is(failure, local.ErrBusy): // the running backup shows them
	case len(s.Replica.Heard()) > 0:
		told = TellNews(ctx, a, s)
	case !errors.Is(failure, poll.ErrNetwork):
		list, sure := unseenByVisit(ctx, a, s)
		showNews(a, s, list)
		if sure || AnyOpen(list) {
			told = list
		}
	}
	if metrics != "" && told != nil { // a look that may be incomplete ends no alert
		if err := textfile.UpdateNews(metrics, told); err != nil {
			a.Warn("the metrics could not be written: %v", err)
		}
	}
	return failure
}

// WithVisitorsNews completes the news of a device from which members withhold entries, as after its grant has ended.
func WithVisitorsNews(ctx context.Context, a *cli.App, s *vault.Session, own []news.News) []news.News {
	if st := s.Replica.StandingOf(s.Replica.Heard()); len(st.Unproved) == 0 || st.Freshness == ledger.FreshProven {
		return own
	}
	more, _ := unseenByVisit(ctx, a, s)
	return news.Merge(own, more)
}

// unseenByVisit returns the unacknowledged news that can be seen without this device's key.
func unseenByVisit(ctx context.Context, a *cli.App, s *vault.Session) (list []news.News, sure bool) {
	a.Hints.NeedWords(true)
	all, doubt := visitorsNews(ctx, a)
	list, err := s.News.Unseen(all)
	if err := errors.Join(doubt, err); err != nil {
		a.WarnAs(messages.WarnUnchecked, "cannot check for deletion requests: %v", err)
	}
	return list, doubt == nil
}

func visitorsNews(ctx context.Context, a *cli.App) ([]news.News, error) {
	where, err := access.Lookup(a, access.PlaceFlags{})
	if err != nil {
		return nil, err
	}
	v, err := visit.Open(ctx, where)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.News(ctx)
}
