package nodecmd

import (
	"context"
	"io"
	"log/slog"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/system/memory"
	"holdfast/internal/visible"
	"holdfast/node"
)

func nodeRun(a *cli.App) *cobra.Command {
	var dir, level string
	var withStdin bool
	c := &cobra.Command{
		Use: "run", Short: "run a node in the foreground", Args: cli.Exactly(0),
		Long: "Runs the node in the foreground and logs to standard error. If its volume is unavailable (for\n" +
			"example, not mounted), the node pauses: it accepts no shards, writes nothing elsewhere, and\n" +
			"resumes when the volume is back. A node with a service also waits for the disk with its whole folder.",
		Example: "  holdfast node run",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			log, err := Logger(a, level)
			if err != nil {
				return err
			}
			ctx := c.Context()
			if withStdin {
				var stop context.CancelFunc
				ctx, stop = untilClosed(ctx, a.In)
				defer stop()
			}
			defer cli.SaveMemory(ctx)()
			h, _ := cli.Home() // a service may have none
			watch := cli.WatchMemory{Dir: dir, Warn: a.Warn}
			watch.Need(memory.Least)
			return watch.Run(ctx, "node run", func() error { return runOnDisk(ctx, dir, node.Options{Log: log, Home: h.Dir}) })
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().StringVar(&level, "log-level", "info", "debug, info, warn or error")
	c.Flags().BoolVar(&withStdin, "exit-with-stdin", false, "stop when standard input is closed, so that the node exits with its supervisor")
	return c
}

// Logger writes text for a person and JSON for a machine, to standard error.
func Logger(a *cli.App, level string) (*slog.Logger, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, exit.BadValuef("log-level", "%q is not one of debug, info, warn, error", level)
	}
	return visible.NewLog(a.Err, !cli.Terminal(a.Err), l), nil
}

// untilClosed ends the context when r does. Its goroutine ends with r, or with the
// program.
func untilClosed(ctx context.Context, r io.Reader) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		io.Copy(io.Discard, r)
		cancel()
	}()
	return ctx, cancel
}
