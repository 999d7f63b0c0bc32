package root

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/inspectcmd"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/system/shell"
	"holdfast/p2p"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Main runs the program and returns its exit code. The first signal ends the command's context; the second
// one ends the program at once. A closed terminal is a signal too: whatever was begun is cleaned up.
func Main() int {
	ctx, stop := signal.NotifyContext(context.Background(), shell.AndHangup(os.Interrupt, syscall.SIGTERM)...)
	defer stop()
	defer context.AfterFunc(ctx, stop)()
	cli.FitRuntime()
	a := cli.Stdio()
	a.Grace = local.Grace
	a.Program, _ = os.Executable() // without it, a store's nodes run in this process
	return Execute(ctx, inspectcmd.ForDoubleClick(os.Args[1:]), a)
}

// Execute runs one command line and returns the exit code.
func Execute(ctx context.Context, args []string, a *cli.App) int {
	a.Args, a.Hints, a.Stored = args, &cli.HintFlags{}, &cli.Stored{}
	a.UnmountedBy = func(vault string) (jobs.State, bool) { return thisstore.UnmountedBy(a, vault) }
	root := newRoot(a)
	withMemoryWatch(a, root)
	withHangupRule(root)
	if err := a.CompatFromEnvironment(); err != nil {
		return a.Fail(err)
	}
	root.SetArgs(verbFirst(a, root, args))
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	ctx, done := thisstore.OnDemand(p2p.ShareSilences(ctx), a)
	defer done()
	ran, err := root.ExecuteContextC(ctx)
	a.NoteKitFiles()
	unattended.FollowStored(ctx, a)
	if err == nil {
		err = a.NoHelp
	}
	if err == nil {
		return exit.Done.Code
	}
	if ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx))) {
		err = exit.InterruptedError{Err: err}
	}
	return a.Fail(withSetupHint(withPastedHint(err, args), ran))
}

// withPastedHint explains a usage error that a no-break space may have caused: a shell does not split words there.
func withPastedHint(err error, args []string) error {
	if exit.Explain(err).Exit != exit.Usage || !strings.ContainsAny(strings.Join(args, ""), "\u00a0\u202f\u3000") {
		return err
	}
	return exit.WithHint(err, exit.Usage, "the command has a no-break space, as text from a web page may have; type its spaces again")
}

func newRoot(a *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         "keep backups that no single server or administrator can destroy",
		Long:          rootHelp,
		Example:       "  holdfast demo\n  holdfast setup /srv/shop\n  holdfast status",
		Version:       cli.Version(),
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetVersionTemplate("holdfast {{.Version}}\n")
	root.SetHelpFunc(helpFunc(a))
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return explainFlagError(a, c, err) })
	f := root.PersistentFlags()
	f.StringVar(&a.CurrentOperator, "current-operator", "", "if the vault has two histories of its rules, take the one that this operator has")
	f.Lookup("current-operator").Hidden = true // the one error that needs it names it
	f.BoolVar(&a.JSON, "json", false, "print JSON lines on standard output, and nothing else")
	f.VarPF(cli.Loudness{Quiet: &a.Quiet, Silent: &a.Twice}, "quiet", "q", "hide progress and status lines; -qq also hides the results of jobs such as backup").NoOptDefVal = "true"
	f.Var(&a.Compat, "compat", "restic: use restic's JSON and exit codes where they differ; none: do not (default: $HOLDFAST_COMPAT)")
	for _, c := range commands(a) {
		strictFamily(c)
		suggestFor(c)
		a.WarnOfRepeats(c, "ignore-file")
		cli.StrictValues(c)
		acceptRestic(a, c)
		attachCompletion(a, c)
		a.WithAdvice(c)
		root.AddCommand(c)
	}
	warnOfNoEffect(a, root, noEffectRules())
	extendHelp(a, root)
	return root
}

// strictFamily makes a word that is none of a command's subcommands a usage error.
// By itself cobra prints the help and calls that a success.
func strictFamily(c *cobra.Command) {
	if !c.HasSubCommands() || c.Runnable() {
		return
	}
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) > 0 {
			return exit.Usagef("unknown command %q for %q", args[0], c.CommandPath())
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	for _, sub := range c.Commands() {
		strictFamily(sub)
	}
}
