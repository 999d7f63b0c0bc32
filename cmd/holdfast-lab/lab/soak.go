package lab

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/testnet"
	"holdfast/testnet/scenario"
)

func soakCommand(a *cli.App) *cobra.Command {
	var config scenario.SoakConfig
	c := &cobra.Command{
		Use: "soak", Short: "inject random faults, and verify that no acknowledged backup is lost", Args: cli.Exactly(0),
		Long: "Starts 8 nodes of 8 operators and runs random backups and restores while injecting faults. Nodes\n" +
			"are killed, suspended, wiped, filled, corrupted and replaced; disks fail; clocks are wrong;\n" +
			"links are slow or cut, or split the network; clients are killed and caches lost. Each round of\n" +
			"faults (\"season\") affects at most half of the nodes, and the network must then repair itself.\n" +
			"Every acknowledged backup must be readable throughout, and each node must report its faults and\n" +
			"no others.\n\n" +
			"Every step is printed, and the same seed makes the same choices. Disk and link faults need root\n" +
			"on Linux. The folder is kept if --dir is given or the run fails.",
		Example: "  holdfast-lab soak --duration 10m\n  holdfast-lab soak --dir /tmp/soak --duration 1h --seed 42",
		RunE: func(c *cobra.Command, _ []string) error {
			var err error
			if config.Program, err = program(c); err != nil {
				return err
			}
			if !c.Flags().Changed("seed") {
				config.Seed = rand.Uint64()
			}
			return soak(c.Context(), a, config)
		},
	}
	f := c.Flags()
	f.StringVar(&config.Dir, "dir", "", "an empty folder for the network and the test data (default: a temporary one)")
	cli.SpanFlag(c.Flags(), &config.Duration, "duration", time.Minute, "how long to inject faults before the final restore, such as 10m")
	f.Uint64Var(&config.Seed, "seed", 0, "random seed (default: a new one for each run)")
	return c
}

func soak(ctx context.Context, a *cli.App, config scenario.SoakConfig) error {
	keep := config.Dir != ""
	if !keep {
		dir, err := os.MkdirTemp("", "holdfast-soak-")
		if err != nil {
			return err
		}
		config.Dir = dir
	}
	ctx, stop := cli.UntilOrphaned(ctx)
	defer stop()
	config.Log = func(text string) {
		a.Reportf(soakStepMessage{text}, "%s\n", text)
	}
	done, err := scenario.Soak(ctx, config)
	if err != nil {
		a.Say("the files of this run are kept in %s", config.Dir)
		return withBugHint(err)
	}
	a.Reportf(soakSummaryMessage{
		Seed: config.Seed, Steps: done.Steps, Backups: done.Backups, Restores: done.Restores, Harmed: done.Harmed, Seasons: done.Seasons,
		Splits: done.Splits, Left: done.Left, ClientsKilled: done.Killed, Refused: done.Refused, Snapshots: done.Snapshots,
	}, "seed %d: %d steps, %d backups (%d killed, %d refused), %d restores, nodes harmed %d times: all %d acknowledged snapshots read back\n",
		config.Seed, done.Steps, done.Backups, done.Killed, done.Refused, done.Restores, done.Harmed, done.Snapshots)
	if keep {
		return nil
	}
	return testnet.RemoveAll(config.Dir)
}

// withBugHint gives a broken promise the exit code of damaged data.
func withBugHint(err error) error {
	if errors.Is(err, scenario.ErrBroken) {
		return exit.WithHint(err, exit.Integrity, "this is a bug: keep the folder and the seed and tell the maintainers")
	}
	return err
}
