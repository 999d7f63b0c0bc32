package offsitecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
)

// heading names a copy at the start of a result. A pipe gets a friend's whole address, and so does --verbose.
func heading(a *cli.App, s destination.Settings) string {
	if a.Verbose > 0 {
		return s.Address.String()
	}
	return a.Column(s.Address.String(), s.Place())
}

// withVerbose gives a command the flag that heading obeys.
func withVerbose(a *cli.App, c *cobra.Command) *cobra.Command {
	verbose, run := c.Flags().Bool("verbose", false, "show a friend's address in place of his name"), c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if *verbose {
			a.Verbose = 1
		}
		return run(c, args)
	}
	return c
}

// ofCopy says which copy has failed.
func ofCopy(r destination.Record, err error) error {
	return fmt.Errorf("off-site copy %s: %w", r.Place(), err)
}

// tellName says what a new friend is called, and how to choose better.
func (a *adding) tellName(r destination.Record) {
	name := r.FriendName()
	if a.Name != "" {
		a.paragraph("Commands on this machine take the name " + name + " for this copy.")
		return
	}
	a.paragraph("This copy is called " + name + ". To give it your friend's name, run:")
	a.Printf("  %v\n", remedy.Command{"offsite", "add", name, "--name", "NAME"})
}
