package backupcmd

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// strayFlags names the flags that follow the program of --from-command and that holdfast has taken
// for its own. Without its --host, a dump is of another database. It returns an error for -h and -n,
// with which the command would succeed without a backup, and for restic's flags: -p or -x mean much to a dump.
func strayFlags(a *cli.App, c *cobra.Command) error {
	stray, restics := flagsAfterProgram(c.Flags(), a.Args)
	if len(stray) == 0 {
		return nil
	}
	const advice = "put holdfast's flags first, then -- and the command"
	taken := strings.Join(stray, ", ") + " went to holdfast and not to " + c.Flags().Arg(0)
	for short, long := range map[string]string{"-h": "--help", "-n": "--dry-run"} {
		if restics || slices.Contains(stray, short+"/"+long) && !slices.Contains(a.Args, long) {
			return exit.Usagef("%s, so no backup is made; %s", taken, advice)
		}
	}
	a.Warn("%s; %s", taken, advice)
	return nil
}

// flagsAfterProgram parses a backup's command line again, without setting anything. It returns
// names only: a value may be a password. Restics is set if one is hidden, or is one of restic's letters.
func flagsAfterProgram(flags *pflag.FlagSet, line []string) (names []string, restics bool) {
	probe := pflag.NewFlagSet("", pflag.ContinueOnError)
	probe.SetOutput(io.Discard)
	probe.AddFlagSet(flags)
	// The first parsing has reported any error.
	_ = probe.ParseAll(line, func(f *pflag.Flag, _ string) error {
		name := "--" + f.Name
		letter := strings.ContainsAny(f.Shorthand, "Hexf")
		long := letter && slices.ContainsFunc(line, func(arg string) bool { return arg == name || strings.HasPrefix(arg, name+"=") })
		if f.Shorthand != "" && !long {
			name = "-" + f.Shorthand + "/" + name
		}
		if probe.NArg() > 1 && !slices.Contains(names, name) { // the first argument is "backup"
			names, restics = append(names, name), restics || f.Hidden || letter && !long
		}
		return nil
	})
	return names, restics
}
