package guardiancmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/guarding"
)

// WithLines adds the commands that work by a line to the guardian command, and lets its others find the vaults of invitations.
func WithLines(a *cli.App, c *cobra.Command) *cobra.Command {
	c.AddCommand(guardianAssist(a))
	for _, sub := range c.Commands() {
		for _, below := range sub.Commands() {
			guarding.Learning(a, below, false)
		}
		if sub.Name() != "init" && !sub.HasSubCommands() {
			guarding.Learning(a, sub, sub.Name() == "confirm")
		}
	}
	c.AddCommand(guardianInvite(a), guardianInvitations(a), guardianVerify(a), guardianAccept(a))
	c.Example = "  holdfast guardian invite Anna\n  holdfast guardian accept hfinv1...\n" + c.Example
	return c
}
