package newscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/requests"
)

func NewsCommand(a *cli.App) *cobra.Command {
	var all, seen bool
	c := &cobra.Command{
		Use: "news", Short: "list changes to the vault: charters, devices, requests, deletions", GroupID: cli.GroupMerchant, Args: cli.Exactly(0),
		Long: "Lists the events in the vault that have not been acknowledged on this machine. backup, snapshots\n" +
			"and status also show them, until you run holdfast news --seen. Events that can still be vetoed\n" +
			"or undone come first, and are shown once more before their deadline. holdfast watch forwards\n" +
			"them.",
		Example: "  holdfast news\n  holdfast news --seen",
		RunE: func(c *cobra.Command, _ []string) error {
			s, standing, err := SyncedOrNews(c.Context(), a, a.Options(), "")
			if err != nil {
				return err
			}
			defer s.Close()
			cases, heard, err := s.Requests.CasesHeard(c.Context())
			if err != nil {
				return err
			}
			list, err := s.News.News(c.Context(), cases)
			if all {
				list, err = s.News.AllNews(c.Context(), cases)
			}
			list = withVisitorsNews(c.Context(), a, s, list)
			ends := cli.EndNews(s.Ends(c.Context()), s.Charter(), s.Council().Now())
			if !all {
				ends, _ = s.News.Unseen(ends) // News has reported a file that cannot be written
			}
			list = append(list, ends...)
			printNews(a, list, errors.Join(err, standing.Enough(), heard.Enough()) == nil)
			if errors.Is(err, news.ErrDeadlines) {
				a.Warn("%v", err)
			} else if err != nil {
				return err
			}
			if seen {
				return s.News.Seen(list)
			}
			if len(list) > 0 && !all {
				a.Say("next: holdfast news --seen, after you have read the news")
			}
			return nil
		},
	}
	c.Flags().BoolVar(&all, "all", false, "also list acknowledged events")
	c.Flags().BoolVar(&seen, "seen", false, "acknowledge the listed events")
	return c
}

func printNews(a *cli.App, list []news.News, complete bool) {
	for _, n := range list {
		if a.JSON {
			a.Emit(MessageOf(n))
			continue
		}
		a.Printf("%s  %s\n", NewsTime(n), a.Hints.Complete(NewsText(n)))
	}
	if len(list) == 0 {
		a.Say("no news%s", prose.Mark(!complete, " so far, but too few members answered to be sure"))
	}
}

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
		a.Tell("news: " + a.Hints.Complete(ForErr(a, NewsText(n))))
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
	list = withVisitorsNews(ctx, a, s, list)
	unsure = errors.Is(err, news.ErrDeadlines) || heard.Enough() != nil || s.Releases.Explained(s.Council().Now()) != nil
	return append([]news.News{}, list...), unsure
}

// Look returns the news of a vault.
type Look func(ctx context.Context) ([]news.News, error)
