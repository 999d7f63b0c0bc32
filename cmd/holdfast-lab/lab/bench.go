package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/testnet"
	"holdfast/testnet/bench"
)

const (
	benchSize  = "1GiB"
	benchFiles = 20_000
	quickSize  = "128MiB"
	quickFiles = 2_000

	benchMany    = 100_000
	benchHistory = 100
	quickMany    = 5_000
	quickHistory = 10

	benchLineSize  = "40MB"
	benchRoundTrip = 50 * time.Millisecond
	benchGrown     = 1000
	quickLineSize  = "4MB"
	quickGrown     = 30

	benchKeys = 1_000_000
	quickKeys = 50_000

	benchS3Runs = 3

	quickEach = 100 * time.Millisecond
)

const benchHelp = "Measures the primitives of the data path, then the whole program against node processes on\n" +
	"loopback, with every shard flushed to disk. It reports throughput, the CPU and memory of client\n" +
	"and nodes, and how close these are to the limit (\"floor\") that the primitives set. Sources are\n" +
	"in the page cache, and all restored data is compared with them. The part 'many' measures large\n" +
	"numbers of files and snapshots. If restic is installed, it runs put, get, tree and many on a\n" +
	"local folder for comparison.\n\n" +
	"The parts upload, uplinks, hang, grown and friend run over an emulated line with 20 Mbit/s up, 100 down,\n" +
	"and round trips of 50 and 100 ms. They count bytes and round trips, and need no root. If restic\n" +
	"and rclone are installed, restic uses a REST server over the same line for comparison.\n\n" +
	"The part s3 measures 'serve s3' with 4 nodes, and stands for all parts whose names begin with\n" +
	"s3-. In s3-puts, s3-ranges and s3-uplinks the nodes are --round-trip away, and the large object\n" +
	"has twice --line-size. The others run on loopback with 16 clients, and their large objects hold\n" +
	"--size bytes together. If minio is installed, it gets the same requests for comparison, on one\n" +
	"drive and on four. Without --runs or --quick, these parts run three times, apart from s3-uplinks\n" +
	"and s3-keys. MinIO and the gateway take turns, and each figure is a median.\n\n" +
	"The parts whose names begin with store measure a store on one disk, as 'setup --store' and\n" +
	"'serve s3 --store' make it. restic, kopia and MinIO on four drives take turns with it, if they\n" +
	"are installed. In store-s3 the gateway's figures include the nodes, which run inside it.\n" +
	"store-small repeats store with a memory budget of 256 MiB. store-night backs up --many tiny\n" +
	"files again and again without a change, beside kopia.\n\n" +
	"The part features times every feature once in such a store, beside restic, kopia, MinIO and\n" +
	"Kubo. It uses --files small files, and large ones of a quarter of --size. The part aged repeats\n" +
	"what could grow with a vault's past, after --snapshots backups of --many files. The part year\n" +
	"times the guards against losses after 365 nights, or fewer with fewer --snapshots.\n\n" +
	"The part cluster gives backups, restores and S3 requests to --nodes nodes. If garage and restic\n" +
	"are installed, as many nodes of Garage do the same, with enough copies to survive as many losses.\n\n" +
	"The benchmark needs disk space of about nine times --size, plus 4 GB for the tree, and leaves\n" +
	"nothing behind. Run it on an idle machine: the column 'rest' shows the CPU used by other\n" +
	"processes."

func benchCommand(a *cli.App) *cobra.Command {
	var config bench.Config
	var size, lineSize string
	var only []string
	var quick bool
	c := &cobra.Command{
		Use: "bench", Short: "measure holdfast's speed against this machine's limits", Args: cli.Exactly(0),
		Long:    benchHelp,
		Example: "  holdfast-lab bench --quick\n  holdfast-lab bench --only put,get --runs 3 --dir /srv/scratch\n  holdfast-lab bench --only upload,hang",
		RunE: func(c *cobra.Command, _ []string) error {
			if quick {
				unlessGiven(c, "size", &size, quickSize)
				unlessGiven(c, "files", &config.Files, quickFiles)
				unlessGiven(c, "many", &config.Many, quickMany)
				unlessGiven(c, "snapshots", &config.Snapshots, quickHistory)
				unlessGiven(c, "line-size", &lineSize, quickLineSize)
				unlessGiven(c, "grown", &config.Grown, quickGrown)
				unlessGiven(c, "keys", &config.Keys, quickKeys)
				config.Each = quickEach
			} else {
				unlessGiven(c, "runs", &config.S3Runs, benchS3Runs)
			}
			err := parseBench(&config, size, lineSize, only)
			if err != nil {
				return err
			}
			if config.Program, err = program(c); err != nil {
				return err
			}
			signal.Ignore(syscall.SIGPIPE) // whoever reads along may go; what was begun is cleaned up
			ctx, stop := cli.UntilOrphaned(c.Context())
			defer stop()
			return runBench(ctx, a, config)
		},
	}
	f := c.Flags()
	f.StringVar(&config.Dir, "dir", "", "parent of the scratch folder (default: the system's temporary folder)")
	cli.SizeFlag(f, &size, "size", benchSize, "size of the incompressible file")
	f.IntVar(&config.Files, "files", benchFiles, "number of files in the tree")
	f.IntVar(&config.Many, "many", benchMany, "number of tiny files in the parts 'many', 'store-night' and 'aged'")
	f.IntVar(&config.Snapshots, "snapshots", benchHistory, "number of snapshots in the parts 'many' and 'aged'; 'year' has 3.65 times as many")
	cli.SizeFlag(f, &lineSize, "line-size", benchLineSize, "size of the file that is backed up over the emulated line")
	f.IntVar(&config.Grown, "grown", benchGrown, "number of backups over which the tree of the part 'grown' grows")
	cli.SpanFlag(c.Flags(), &config.RoundTrip, "round-trip", benchRoundTrip, "round trip of the nearer emulated line; the other has twice as much")
	f.IntVar(&config.Keys, "keys", benchKeys, "number of keys in the largest bucket of the part 's3-keys'")
	f.IntVar(&config.Nodes, "nodes", 8, "number of nodes, each of its own operator")
	f.StringSliceVar(&only, "only", nil, "run only these parts (default: all): "+partNames())
	f.IntVar(&config.Runs, "runs", 1, "number of repetitions; figures are medians")
	f.Uint64Var(&config.Seed, "seed", 1, "random seed for the test data")
	f.BoolVar(&quick, "quick", false, "run a small benchmark: --size "+quickSize+" --files 2000")
	return c
}

// parseBench checks the flags, and completes the configuration with those that are text.
func parseBench(config *bench.Config, size, lineSize string, only []string) (err error) {
	if config.Runs < 1 {
		return exit.BadValuef("runs", "at least 1")
	}
	if config.Size, err = cli.ParseSize(size); err != nil {
		return err
	}
	if config.LineSize, err = cli.ParseSize(lineSize); err != nil {
		return err
	}
	if config.LineSize < 1 || config.Grown < 1 || config.Keys < 1 || config.RoundTrip <= 0 {
		return exit.Usagef("--line-size, --grown, --keys and --round-trip: more than 0")
	}
	if config.Parts, err = bench.ParseParts(only); err != nil {
		return exit.UsageError(err)
	}
	return nil
}

// unlessGiven sets the value of a flag that is not on the command line.
func unlessGiven[T any](c *cobra.Command, flag string, value *T, to T) {
	if !c.Flags().Changed(flag) {
		*value = to
	}
}

// runBench runs the benchmark in a folder of its own and prints what came of it, also
// where it was broken off.
func runBench(ctx context.Context, a *cli.App, config bench.Config) (err error) {
	config.Dir, err = os.MkdirTemp(config.Dir, "holdfast-bench-")
	if err != nil {
		return fmt.Errorf("make scratch folder: %w", err)
	}
	defer func() { err = errors.Join(err, testnet.RemoveAll(config.Dir)) }()
	if config.Dir, err = filepath.Abs(config.Dir); err != nil {
		return err
	}
	begun := time.Now()
	config.Progress = func(text string) { a.Say("%6.1fs  %s", time.Since(begun).Seconds(), text) }
	report, err := bench.Run(ctx, config)
	printBench(a, report)
	switch {
	case ctx.Err() != nil:
		return exit.InterruptedError{Err: ctx.Err()}
	case errors.Is(err, bench.ErrConfig):
		return exit.UsageError(err)
	case errors.Is(err, bench.ErrDiffers):
		return exit.WithHint(err, exit.Integrity, "the figures above are invalid; report this as a bug")
	}
	return err
}
