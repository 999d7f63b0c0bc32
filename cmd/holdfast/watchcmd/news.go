package watchcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/news"
)

func NewsCommand(a *cli.App) *cobra.Command {
	var all, seen, verbose bool
	c := &cobra.Command{
		Use: "news", Short: "list changes to the vault: rules, devices, requests, deletions", Args: cli.Exactly(0),
		Long: "Lists the events in the vault that have not been acknowledged on this machine. backup, snapshots\n" +
			"and status also show them, until you run holdfast news --seen. Events that can still be vetoed\n" +
			"or undone come first, and are shown once more before their deadline. holdfast watch forwards\n" +
			"them.\n\n" +
			"On a terminal, each deletion or change that a command on this machine has made has one short\n" +
			"line. --verbose lists all of its events.",
		Example: "  holdfast news\n  holdfast news --seen",
		RunE: func(c *cobra.Command, _ []string) error {
			if verbose {
				a.Verbose = 1
			}
			s, standing, err := announce.SyncedOrNews(c.Context(), a, a.Options(), "")
			if err != nil {
				return err
			}
			defer s.Close()
			l, err := announce.List(c.Context(), a, s, all)
			if err != nil {
				return err
			}
			list := l.News
			printNews(a, s, list, l.IsComplete() && standing.Enough() == nil)
			if errors.Is(l.Err, news.ErrDeadlines) {
				a.Warn("%v", l.Err)
			} else if l.Err != nil {
				return l.Err
			}
			if seen {
				return s.News.Seen(list)
			}
			if len(list) > 0 && !all {
				a.Say("next: %v, after you have read the news", remedy.Command{"news", "--seen"})
			}
			return nil
		},
	}
	c.Flags().BoolVar(&all, "all", false, "also list acknowledged events")
	c.Flags().BoolVar(&seen, "seen", false, "acknowledge the listed events")
	c.Flags().BoolVar(&verbose, "verbose", false, "list each event in full, as a pipe gets it")
	return c
}

func printNews(a *cli.App, s *vault.Session, list []news.News, complete bool) {
	if a.JSON {
		emitNews(a, announce.VoiceOf(s), list)
		return
	}
	for _, line := range announce.LinesFor(a, s, list) {
		a.PrintFolded("  ", announce.NewsTime(line.News)+"  "+a.Sprintf("%v", line.Text))
	}
	if len(list) == 0 {
		a.Say("no news%s", prose.Mark(!complete, " so far, but too few "+a.Terms("operators", "disks")+" answered to be sure"))
	}
}

// emitNews prints every event, whether it has a line or not.
func emitNews(a *cli.App, voice newstext.Voice, list []news.News) {
	plain := map[string]string{}
	for _, line := range voice.Lines(list) {
		plain[line.ID] = line.Text.String()
	}
	for _, n := range list {
		m := announce.MessageOf(n)
		m.Plain, m.Covered = plain[n.ID], plain[n.ID] == ""
		a.Emit(m)
	}
}
