package lab

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/erasure"
	"holdfast/internal/typed"
	"holdfast/testnet/sim"
)

// simFlags are those that have to be read before they are part of a configuration.
type simFlags struct {
	code, repairRate, nodeData string
}

func simCommand(a *cli.App) *cobra.Command {
	config := sim.Defaults()
	var f simFlags
	c := &cobra.Command{
		Use: "sim", Short: "simulate years of failures to estimate data loss and repair traffic", Args: cli.Exactly(0),
		Long: "Simulate up to 100,000 nodes with holdfast's own placement and repair planning. The model includes failed\n" +
			"disks, departing operators, lost zones, a software version that destroys data, bit rot and outages.\n" +
			"The report shows losses, repair traffic and the annual probability of losing a segment, by cause, with\n" +
			"95 % intervals. The same seed gives the same report. See docs/concepts/sizing.md for the model's limits.",
		Example: "  holdfast-lab sim --nodes 8 --zones 4\n  holdfast-lab sim --nodes 10000 --zones 50 --years 10 --seed 1\n  holdfast-lab sim --nodes 20 --zone-loss 0 --version-bug 0 --json",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := f.into(&config); err != nil {
				return err
			}
			if !c.Flags().Changed("seed") {
				config.Seed = rand.Uint64()
			}
			ctx, stop := cli.UntilOrphaned(c.Context())
			defer stop()
			return runSim(ctx, a, config)
		},
	}
	simSizes(c, &config, &f)
	simHarms(c, &config)
	simCare(c, &config, &f)
	return c
}

func simSizes(c *cobra.Command, config *sim.Config, f *simFlags) {
	fl := c.Flags()
	fl.IntVar(&config.Nodes, "nodes", config.Nodes, "number of nodes")
	fl.IntVar(&config.Operators, "operators", 0, "number of operators (default: one for each node)")
	fl.IntVar(&config.Zones, "zones", 0, "number of zones (default: one for each operator)")
	fl.IntVar(&config.Admitted, "admitted", config.Admitted, "operators that one vault admits; more are further vaults")
	fl.StringVar(&f.code, "code", "", "erasure code K/N (default: by the number of operators of a vault)")
	fl.IntVar(&config.Segments, "segments", config.Segments, "simulated segments per vault; each represents an equal share of the data")
	cli.SizeFlag(fl, &f.nodeData, "node-data", "1TiB", "bytes stored per node")
	fl.Float64Var(&config.Years, "years", config.Years, "years of each history")
	fl.IntVar(&config.Runs, "runs", config.Runs, "minimum number of vault histories, and repetitions of each cause")
	fl.Uint64Var(&config.Seed, "seed", 0, "random seed (default: a new one for each run)")
}

func simHarms(c *cobra.Command, config *sim.Config) {
	fl := c.Flags()
	fl.Float64Var(&config.AFR, "afr", config.AFR, "chance that a node's disk is lost in a year")
	fl.Float64Var(&config.OperatorLoss, "operator-loss", config.OperatorLoss, "chance that an operator is gone in a year, with all its nodes")
	fl.Float64Var(&config.ZoneLoss, "zone-loss", config.ZoneLoss, "chance that a zone is lost in a year, with all its nodes")
	fl.Float64Var(&config.VersionBug, "version-bug", config.VersionBug, "chance that in a year a version destroys what its nodes store")
	fl.Float64Var(&config.VersionShare, "version-share", config.VersionShare, "share of the operators who run that version then")
	fl.Float64Var(&config.Rot, "rot", config.Rot, "chance that a shard is damaged in a year, alone")
	fl.Float64Var(&config.Offline, "offline", config.Offline, "share of the time that a node is away")
	cli.SpanFlag(c.Flags(), &config.Outage, "outage", config.Outage, "mean length of an absence")
}

func simCare(c *cobra.Command, config *sim.Config, f *simFlags) {
	fl := c.Flags()
	cli.SpanFlag(c.Flags(), &config.Grace, "grace", config.Grace, "absence after which shards are rebuilt")
	cli.SpanFlag(c.Flags(), &config.Replace, "replace", config.Replace, "time until a new node takes the place of a lost one; 0: never")
	cli.DiskRateFlag(fl, &f.repairRate, "repair-rate", "64MiB", "bytes a second that a member reads and writes for repair; 0: no repair")
}

func (f simFlags) into(config *sim.Config) (err error) {
	if f.code != "" {
		if config.Code, err = erasure.ParseCode(f.code); err != nil {
			return exit.UsageError(err)
		}
	}
	if config.RepairRate, err = typed.ParseDiskRate(f.repairRate); err != nil {
		return cli.TypedError(err)
	}
	config.NodeData, err = cli.ParseSize(f.nodeData)
	return err
}

func runSim(ctx context.Context, a *cli.App, config sim.Config) error {
	begun := time.Now()
	config.Progress = func(text string) { a.Say("%6.1fs  %s", time.Since(begun).Seconds(), text) }
	r, err := sim.Run(ctx, config)
	switch {
	case err != nil && ctx.Err() != nil:
		return exit.InterruptedError{Err: ctx.Err()}
	case errors.Is(err, sim.ErrConfig):
		return exit.UsageError(err)
	case err != nil:
		return err
	}
	if a.JSON {
		emitSim(a, r)
		return nil
	}
	printSim(a, r)
	return nil
}
