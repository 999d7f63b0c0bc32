package main

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// warnStrayFlags names the flags that follow the program of --from-command and that holdfast has
// taken for its own. Without its --host, a dump is of another database.
func (a *app) warnStrayFlags(c *cobra.Command) {
	stray := flagsAfterProgram(c.Flags(), a.args)
	if len(stray) == 0 {
		return
	}
	effect, program := "", c.Flags().Arg(0)
	if help, _ := c.Flags().GetBool("help"); help {
		effect = ", so no backup is made"
	}
	a.warn("%s went to holdfast and not to %s%s; put holdfast's flags first, then -- and the command",
		strings.Join(stray, ", "), program, effect)
}

// flagsAfterProgram parses a backup's command line again, without setting anything. It returns
// names only: a value may be a password.
func flagsAfterProgram(flags *pflag.FlagSet, line []string) (names []string) {
	probe := pflag.NewFlagSet("", pflag.ContinueOnError)
	probe.SetOutput(io.Discard)
	probe.AddFlagSet(flags)
	// The first parsing has reported any error.
	_ = probe.ParseAll(line, func(f *pflag.Flag, _ string) error {
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + "/" + name
		}
		if probe.NArg() > 1 && !slices.Contains(names, name) { // the first argument is "backup"
			names = append(names, name)
		}
		return nil
	})
	return names
}
