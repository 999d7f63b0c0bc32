package cli

import (
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
)

// Exactly and between are cobra's checks of arguments as usage errors.
func Exactly(n int) cobra.PositionalArgs { return ArgCheck(cobra.ExactArgs(n)) }

func Between(lo, hi int) cobra.PositionalArgs {
	return ArgCheck(cobra.RangeArgs(lo, hi))
}

func ArgCheck(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if check(c, args) != nil {
			return exit.Usagef("wrong number of arguments for %s (%d given); usage: %s", c.CommandPath(), len(args), c.UseLine())
		}
		return nil
	}
}

// Group makes a command that only has others below it: alone it prints its help, and
// what is below it and not known is a usage error, not a success.
func Group(c *cobra.Command) *cobra.Command {
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) > 0 {
			return exit.Usagef("%s: unknown command %q", c.CommandPath(), args[0])
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	return c
}

var ErrEmptyValue = errors.New("the value is empty (is a shell variable not set?); give a value, or leave the flag out")

func Absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil && path != "" {
		return whole
	}
	return path
}
