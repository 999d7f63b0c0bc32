package bucketcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/bucket/locked"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/datakind"
)

// putBackMessage is printed by bucket put-back when it is done, or at the end of a dry run.
type putBackMessage struct {
	Bucket    string         `json:"bucket"`
	Chosen    int64          `json:"chosen"`    // locked versions that match the prefix and --version
	Returned  messages.Count `json:"returned"`  // versions that only a hold had
	Relocked  int64          `json:"relocked"`  // versions that get their stronger lock again
	Uncovered int64          `json:"uncovered"` // versions whose delete markers are removed
	Failed    int64          `json:"failed"`    // versions that cannot be read, or whose ID is taken
	Complete  bool           `json:"complete"`  // every hold could be read
	DryRun    bool           `json:"dry_run"`
}

func (putBackMessage) MessageType() string { return "bucket_put_back" }

// putBack is one run of the command.
type putBack struct {
	locked.Selection
	yes, dry bool
}

func putBackCommand(a *cli.App) *cobra.Command {
	var p putBack
	c := &cobra.Command{
		Use: "put-back NAME [PREFIX]", Short: "put locked versions back into their bucket", Args: cli.Between(1, 2),
		Long: "Returns the locked versions that only holds keep, with their IDs, dates, metadata and locks. It also\n" +
			"restores weakened locks, and removes the delete markers that hide a locked version. PREFIX chooses\n" +
			"keys. It shows what would change, and asks. Run it on the machine of the gateway that writes.",
		Example:           "  holdfast bucket put-back tax\n  holdfast bucket put-back tax 2026/ledger.pdf --version 000000000000002a --yes",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if p.Bucket, err = bucketName(args[0]); err != nil {
				return err
			}
			p.Prefix = strings.Join(args[1:], "")
			return p.run(c.Context(), a)
		},
	}
	c.Flags().StringVar((*string)(&p.Version), "version", "", "only the version with this `ID`, as holdfast bucket locked shows it")
	c.Flags().BoolVar(&p.yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVarP(&p.dry, "dry-run", "n", false, "only show what would change")
	return c
}

func (p putBack) run(ctx context.Context, a *cli.App) error {
	if p.dry || !p.yes {
		plan, err := p.do(ctx, a, gateway.PlanPutBack())
		if err != nil || p.dry || plan.Empty() {
			return cmp.Or(err, p.end(plan))
		}
		if !a.IsInteractive() {
			return exit.WithHint(errors.New("nothing was changed, since it was not confirmed"), exit.Usage, "run the same command with --yes")
		}
		if err := ask(ctx, a, "put them back? [y/N]", "to choose fewer, add a key prefix or --version"); err != nil {
			return err
		}
	}
	done, err := p.do(ctx, a, gateway.PutBack())
	return cmp.Or(err, p.end(done))
}

type putBackTask = gateway.Task[locked.Selection, gateway.PutBackResult]

// do runs a task, and prints its result.
func (p putBack) do(ctx context.Context, a *cli.App, t putBackTask) (r gateway.PutBackResult, err error) {
	err = gateways.With(ctx, a, t.Writes, func(c *gateway.Client) (err error) {
		r, err = t.Do(ctx, c, p.Selection, gateway.Streams{})
		return err
	})
	if err == nil && r.Chosen > 0 {
		p.print(a, r, !t.Writes)
	}
	return r, err
}

func (p putBack) end(r gateway.PutBackResult) error {
	switch {
	case r.Failed > 0:
		err := fmt.Errorf("%s could not be put back, such as %s", datakind.LockedVersions.Count(r.Failed), r.Failure)
		return exit.WithRemedy(err, exit.Unread,
			remedy.Stepf("to get what can be read as files: %v", remedy.Command{"restore", "--bucket", p.Bucket, "--versions", "locked", "--target", "DIR"}))
	case !r.Complete:
		return snaps.StaleBucket(locked.ErrHolds)
	case r.Chosen == 0:
		return exit.WithRemedy(fmt.Errorf("no locked version of bucket %s matches", p.Bucket), exit.Failed, remedy.Stepf("%v lists them", remedy.Command{"bucket", "locked"}))
	}
	return nil
}

func (p putBack) print(a *cli.App, r gateway.PutBackResult, dry bool) {
	m := putBackMessage{p.Bucket, r.Chosen, messages.Count{Objects: r.Returned, Bytes: r.Bytes}, r.Relocked, r.Uncovered, r.Failed, r.Complete, dry}
	a.Report(m, func() { p.printText(a, r, dry) })
}

func (p putBack) printText(a *cli.App, r gateway.PutBackResult, dry bool) {
	switch {
	case r.Empty():
		a.Printf("nothing to put back: bucket %s has these locked versions, and no delete marker hides one\n", p.Bucket)
		return
	case dry:
		a.Printf("putting back the locked versions of bucket %s would change:\n", p.Bucket)
	default:
		a.Printf("put back into bucket %s:\n", p.Bucket)
	}
	a.Printf("  returned from holds     %s, %s\n", prose.Plural(int(r.Returned), "version"), prose.FormatSize(r.Bytes))
	a.Printf("  locked again            %s\n", prose.Plural(int(r.Relocked), "version"))
	a.Printf("  delete markers removed  %s\n", prose.Plural(int(r.Uncovered), "object"))
}
