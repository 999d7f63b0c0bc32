// Package lab has the commands bench, sim and soak. It reads their flags and prints their results; the packages
// below testnet do the work.
package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
)

// Main runs the program and returns its exit code. The first signal ends the command, and the second the program.
func Main() int {
	ctx, stop := signal.NotifyContext(context.Background(), shell.AndHangup(os.Interrupt, syscall.SIGTERM)...)
	defer stop()
	defer context.AfterFunc(ctx, stop)()
	a := cli.Stdio()
	if err := newRoot(a).ExecuteContext(ctx); err != nil {
		return a.Fail(err)
	}
	return exit.Done.Code
}

func newRoot(a *cli.App) *cobra.Command {
	root := cli.Group(&cobra.Command{
		Use: "holdfast-lab", Short: "measure holdfast, simulate its failures, and test it under random faults",
		SilenceErrors: true, SilenceUsage: true,
	})
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return exit.UsageError(err) })
	root.PersistentFlags().BoolVar(&a.JSON, "json", false, "print JSON lines on standard output, and nothing else")
	root.PersistentFlags().String("program", "holdfast", "the program that bench and soak run")
	root.AddCommand(benchCommand(a), soakCommand(a), simCommand(a))
	for _, c := range root.Commands() {
		cli.StrictValues(c)
	}
	return root
}

// program returns the path of the holdfast that is under test.
func program(c *cobra.Command) (string, error) {
	path, err := exec.LookPath(c.Flag("program").Value.String())
	if err != nil {
		return "", exit.WithHint(fmt.Errorf("find the program to test: %w", err), exit.Usage, "install it with 'go install ./cmd/holdfast', or name it with --program")
	}
	return filepath.Abs(path)
}
