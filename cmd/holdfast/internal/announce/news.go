package announce

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/typed"
	"holdfast/internal/vault/newstext"
	"holdfast/vault"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/requests"
)

func NewsTime(n news.News) string {
	if n.Time.IsZero() {
		return fmt.Sprintf("%25s", "")
	}
	return typed.FormatTime(n.Time)
}

// mostNews is how many news a command shows that is about something else.
const mostNews = 5

// TellNews shows what people have not acknowledged yet, beside what a command is for. It
// returns all of that, and nil if it shows nothing open and may have missed something.
func TellNews(ctx context.Context, a *cli.App, s *vault.Session) []news.News {
	cases, heard, err := s.Requests.CasesHeard(ctx)
	if err != nil {
		a.Warn("cannot check for deletion requests: %v", err)
		return nil
	}
	told, unsure := TellNewsOf(ctx, a, s, cases, heard)
	if unsure && !AnyOpen(told) {
		return nil
	}
	return told
}

func AnyOpen(list []news.News) bool {
	return slices.ContainsFunc(list, func(n news.News) bool { return n.Open })
}

// showNews writes the first news to standard error.
func showNews(a *cli.App, list []news.News) {
	for i, n := range list {
		if a.JSON {
			a.EmitErr(MessageOf(n))
			continue
		}
		if i == mostNews {
			cli.Writef(a.Err, "news: and %d more\n", len(list)-mostNews)
			break
		}
		a.Tell("news: " + a.Hints.Complete(ForErr(a, newstext.NewsText(n))))
	}
}

// TellNewsOf also reports whether a request or a deletion may have been missed. Heard is who has listed the cases.
func TellNewsOf(ctx context.Context, a *cli.App, s *vault.Session, cases []requests.Case, heard poll.Standing) (told []news.News, unsure bool) {
	told, unsure = Unread(ctx, a, s, cases, heard)
	showNews(a, told)
	if len(told) > 0 {
		a.Say("next: holdfast news --seen, after you have read the news")
	}
	return told, unsure
}

// Unread returns what TellNewsOf does, and leaves it to the caller to show.
func Unread(ctx context.Context, a *cli.App, s *vault.Session, cases []requests.Case, heard poll.Standing) (list []news.News, unsure bool) {
	list, err := s.News.News(ctx, cases)
	if err != nil {
		a.Warn("%v", err)
	}
	list = WithVisitorsNews(ctx, a, s, list)
	unsure = errors.Is(err, news.ErrDeadlines) || heard.Enough() != nil || s.Releases.Explained(s.Council().Now()) != nil
	return append([]news.News{}, list...), unsure
}

// Look returns the news of a vault.
type Look func(ctx context.Context) ([]news.News, error)
