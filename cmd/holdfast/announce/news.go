package announce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/news"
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
		a.WarnAs(messages.WarnUnchecked, "cannot check for deletion requests: %v", err)
		return nil
	}
	told, err := s.News.News(ctx, cases)
	if err != nil {
		a.Warn("%v", err)
	}
	told = WithVisitorsNews(ctx, a, s, told)
	TellUnread(a, s, told)
	unsure := errors.Is(err, news.ErrDeadlines) || heard.Enough() != nil || s.Replica.Releases.Explained(s.Replica.Council().Now()) != nil
	if unsure && !AnyOpen(told) {
		return nil
	}
	return append([]news.News{}, told...)
}

// TellUnread shows news that are not acknowledged, and how to acknowledge them.
func TellUnread(a *cli.App, s *vault.Session, unread []news.News) {
	showNews(a, s, unread)
	if len(unread) > 0 {
		a.Say("next: %v, after you have read the news", remedy.Command{"news", "--seen"})
	}
}

func AnyOpen(list []news.News) bool {
	return slices.ContainsFunc(list, func(n news.News) bool { return n.Open })
}

// showNews writes the first news to standard error. Open events come first, and then those of other machines.
func showNews(a *cli.App, s *vault.Session, list []news.News) {
	lines := LinesFor(a, s, list)
	if slices.ContainsFunc(lines, func(l newstext.Line) bool { return l.IsOwn }) {
		slices.SortStableFunc(lines, func(x, y newstext.Line) int {
			return cmp.Or(falseFirst(!x.Open, !y.Open), falseFirst(x.IsOwn, y.IsOwn))
		})
	}
	for i, line := range lines {
		a.ReportErr(MessageOf(line.News), func() {
			if i < mostNews {
				a.Tell("news: " + a.Sprintf("%v", line.Text))
			} else if i == mostNews {
				cli.Writef(a.Err, "news: and %d more\n", len(lines)-mostNews)
			}
		})
	}
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
