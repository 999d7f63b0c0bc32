package nodecmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/policy"
)

func nodePause(a *cli.App) *cobra.Command {
	var dir, until, reason string
	var guard backupsGuard
	c := &cobra.Command{
		Use: "pause --until TIME", Short: "announce that a node will be down for a while", Args: cli.Exactly(0),
		Long: "Tells the other nodes that this node may be down until TIME, at most 7 days ahead. Until then it\n" +
			"receives no new shards, and its shards are not rebuilt elsewhere unless a backup depends on\n" +
			"them. The node keeps serving while it runs. holdfast node resume ends the pause.",
		Example: "  holdfast node pause --until 2026-12-10 --reason holiday\n  holdfast node pause --until 6h",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			now := a.Clock()
			end, err := cli.ParseUntil(until, now)
			if err != nil {
				return err
			}
			if end.IsZero() {
				return exit.Usagef("--until is needed")
			}
			if err := guard.check(c.Context(), a, dir, nil); err != nil {
				return err
			}
			if err := policy.Pause(dir, end, reason, now); err != nil {
				return err
			}
			live := node.Await(c.Context(), dir, takenWithin, func(s node.Status) bool { return s.State == node.StateAway || s.State == node.StatePaused }) == nil
			a.Report(pauseMessage{Dir: dir, Until: cli.Time(end), Reason: reason, Live: live}, func() {
				a.Printf("the node is announced as away until %s\n", end.Format(time.RFC3339))
				sayLive(a, live, a.Sprintf("you can stop it now; %v checks first whether other nodes are down", remedy.Command{"node", "can-stop"}))
			})
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	guard.flag(c)
	c.Flags().StringVar(&until, "until", "", "end of the pause, such as 2026-12-10, 2026-12-10T18:00:00Z or 6h")
	c.Flags().StringVar(&reason, "reason", "", "reason to announce with the pause")
	return c
}

// sayLive says what is next, for a node that has heard of it and for one that does not run.
func sayLive(a *cli.App, live bool, next string) {
	if live {
		a.Say("%s", next)
		return
	}
	a.Say("the node is not running, or has not answered; it announces the change when it runs")
}

// backFromPause is node resume without a new volume.
func backFromPause(ctx context.Context, a *cli.App, dir string) error {
	if err := policy.Resume(dir); err != nil {
		return err
	}
	live := node.Await(ctx, dir, takenWithin, func(s node.Status) bool { return s.State != node.StateAway }) == nil
	a.Report(resumeMessage{Dir: dir, Live: live}, func() {
		a.Printf("the node is announced as back\n")
		sayLive(a, live, a.Sprintf("nothing to do: %v", remedy.Command{"node", "status"}))
	})
	return nil
}
