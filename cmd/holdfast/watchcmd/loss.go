package watchcmd

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/snapshot/loss"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
)

// LossCommand returns holdfast loss.
func LossCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "loss", Short: "list sudden losses of data, and accept those that were intended",
		Long: "When a source, a bucket or the pins suddenly lose much of their data, holdfast raises an alarm,\n" +
			"and jobs and gateways keep the last state before the loss. Both last until you accept the loss.",
		Example: "  holdfast loss list\n  holdfast loss accept --bucket scratch",
	}
	c.AddCommand(lossListCommand(a), lossAcceptCommand(a), lossWatchCommand(a))
	return cli.Group(c)
}

// lossMessage is printed by loss list for each thing that waits for a person.
type lossMessage struct {
	Kind     string `json:"kind"`     // sudden_loss, bucket_loss, trustee_loss, log_silent, foreign_snapshot, locks_dropped or drop_accepted
	Key      string `json:"key"`      // the same for as long as it lasts
	Severity string `json:"severity"` // critical, or note for a drop that was accepted
	Subject  string `json:"subject"`  // what has happened, in words
	Next     string `json:"next"`     // the step to take
}

func (lossMessage) MessageType() string { return "loss" }

func lossListCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the losses that wait for you, each with the command that brings the data back", Args: cli.Exactly(0),
		Long:    "Also lists the snapshots that have this machine's key but were made elsewhere, and the locked\nversions that a rewind has dropped.",
		Example: "  holdfast loss list",
		RunE:    func(c *cobra.Command, _ []string) error { return listLosses(c.Context(), a) },
	}
}

func listLosses(ctx context.Context, a *cli.App) error {
	s, _, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	all, book, err := waiting(ctx, s)
	file, _ := s.Replica.Home.TrusteeFiles(s.Replica.Name())
	own, noOwn := lossalarm.ReadTrusteeBook(file)
	all, book.Always, err = append(all, own.Each()...), append(book.Always, own.Always...), errors.Join(err, noOwn)
	silences, unread := lossalarm.OfSilences(s.Replica.Home, s.Replica.Name(), a.Clock())
	all = append(all, silences...)
	err = errors.Join(err, unread)
	for _, c := range all {
		a.ReportFunc(func() cli.Message {
			c = c.Each(a.Hints.Complete)
			return lossMessage{string(c.Kind), c.Key, string(c.Severity), c.Subject, c.Next}
		}, func() {
			a.Printf("%s\n  next: %v\n", c.Subject, c.Plan())
		})
	}
	if len(all) == 0 && err == nil {
		a.Say("no loss waits for you")
	}
	for _, name := range book.Always {
		a.Say("losses are always accepted for %s; to end that: %v", bucketWords(name), remedy.Command{"loss", "watch"}.With(lossalarm.BucketFlag(name)...))
	}
	for _, lessons := range []map[string]loss.Lessons{book.Lessons, own.Lessons} {
		for _, name := range slices.Sorted(maps.Keys(lessons)) {
			a.Say("data up to %s old may be deleted without an alarm in %s, where you have accepted a loss", days(lessons[name].Longest()), bucketWords(name))
		}
	}
	return err
}

// waiting returns what it has found, also with an error.
func waiting(ctx context.Context, s *vault.Session) ([]concern.Concern, loss.Book, error) {
	backups, noBackups := lossalarm.OfBackups(ctx, s)
	foreign, noForeign := lossalarm.OfForeign(s.Replica)
	book, noBook := lossalarm.BookOf(bucketview.Inspect(ctx, s.Replica))
	all := append(backups, foreign...)
	for _, l := range book.Losses {
		all = append(all, lossalarm.InBucket(l))
	}
	return append(all, lossalarm.OfDrops(book)...), book, errors.Join(noBackups, noForeign, noBook)
}
