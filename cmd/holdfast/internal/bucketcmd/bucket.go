package bucketcmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
)

// Command returns holdfast bucket.
func Command(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "bucket", Short: "list buckets, and bring back what was deleted in them", GroupID: cli.GroupStore,
		Example: "  holdfast bucket list\n  holdfast bucket rewind photos --to 2h",
	}
	c.AddCommand(listCommand(a), rewindCommand(a), forgetCommand(a))
	return cli.Group(c)
}
