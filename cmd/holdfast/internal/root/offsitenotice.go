package root

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/deleting"
)

// deletingCommands are those that delete or erase, or ask for that.
func deletingCommands() []string {
	return []string{"forget", "prune", "rewrite", "compact", "bucket forget", "release run", "store free"}
}

// withOffsiteNotice has each of them say first until when the off-site copies keep the data.
func withOffsiteNotice(a *cli.App, root *cobra.Command) {
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			visit(sub)
		}
		if run := c.RunE; run != nil && cli.IsUnder(c, deletingCommands()...) {
			c.RunE = func(c *cobra.Command, args []string) error {
				deleting.SayWhatCopiesKeep(a)
				return run(c, args)
			}
		}
	}
	visit(root)
}
