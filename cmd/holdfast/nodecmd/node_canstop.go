package nodecmd

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/drain"
)

func nodeCanStop(a *cli.App) *cobra.Command {
	var dir string
	var names []string
	c := &cobra.Command{
		Use: "can-stop", Short: "check whether a node can be stopped now", Args: cli.Exactly(0),
		Long: "Exits with 0 if the node can be stopped now: each segment would keep at least one spare shard on\n" +
			"reachable nodes, and each vault would keep enough members for backups. Vaults with seven or more\n" +
			"members need more spares. A node whose only relay is this one counts as stopped too.\n" +
			"Exits with 7 otherwise: wait, or bring the other nodes back first.",
		Example: "  holdfast node can-stop && systemctl restart holdfast-node",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			without, err := parseWithout(names)
			if err != nil {
				return err
			}
			report, err := node.CanStop(c.Context(), dir, without)
			if err != nil {
				return err
			}
			return PrintCanStop(a, report)
		},
	}
	thisnode.DirFlag(c, &dir)
	withoutFlag(c, &names)
	return c
}

var errCannotStop = errors.New("this node should not be stopped now")

func PrintCanStop(a *cli.App, report drain.StopReport) error {
	a.Report(canStopMessage{report}, func() { printStopObstacles(a, report) })
	if !report.Can && report.Why == "" && len(report.CutsOff) > 0 {
		return exit.WithRemedy(errCannotStop, exit.CannotStop, remedy.Stepf("ask another operator with an open port to relay, then run %v again", remedy.Command{"node", "can-stop"}))
	}
	if !report.Can {
		return exit.WithHint(errCannotStop, exit.CannotStop, cmp.Or(report.Why, a.Sprintf("wait until the other nodes are back or the missing shards are rebuilt, then run %v again; --without VAULT leaves out one that is abandoned",
			remedy.Command{"node", "can-stop"})))
	}
	n := len(report.Vaults)
	a.Annotate(func() {
		if n == 0 && len(report.Without) == 0 {
			a.Printf("the node can be stopped: it holds nothing and votes for nothing\n")
		} else {
			a.Printf("the node can be stopped: %s can do without it for a while%s\n", prose.Plural(n, "vault"), printWithout(a, report.Without))
		}
	})
	return nil
}

func printStopObstacles(a *cli.App, report drain.StopReport) {
	for _, v := range report.Vaults {
		switch {
		case v.Why != "":
			a.Printf("vault %s: %s\n", v.Vault, v.Why)
		case v.Unknown != "":
			a.Printf("vault %s: %s\n", v.Vault, v.Unknown)
		}
		if v.LastTaker && len(v.Leaving) > 0 {
			a.Warn("vault %s takes no backups while this node is off, since others are leaving or away: %s", v.Vault, prose.Some(v.Leaving))
		}
		if v.Warning != "" {
			a.Warn("vault %s: %s", v.Vault, v.Warning)
		}
	}
	if len(report.CutsOff) > 0 {
		spare := "no other node offers to relay"
		if len(report.SpareRelays) > 0 {
			spare = prose.Some(report.SpareRelays) + " could take over as a relay"
		}
		a.Printf("counted as stopped too, because this node is their only relay: %s; %s\n", prose.Some(report.CutsOff), spare)
	}
}
