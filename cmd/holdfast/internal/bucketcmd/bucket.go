package bucketcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/bucket"
)

// Command returns holdfast bucket.
func Command(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "bucket", Short: "list buckets, and bring back what was deleted in them", GroupID: cli.GroupStore,
		Example: "  holdfast bucket list\n  holdfast bucket rewind photos --to 2h",
	}
	c.AddCommand(listCommand(a), rewindCommand(a), lockedCommand(a), putBackCommand(a), forgetCommand(a))
	return cli.Group(c)
}

// bucketName reads a name as it was typed, also in the form s3://NAME/.
func bucketName(arg string) (string, error) {
	name := strings.TrimSuffix(strings.TrimPrefix(arg, "s3://"), "/")
	if !bucket.ValidName(name) && !bucket.Internal(name) {
		return "", exit.WithHint(fmt.Errorf("%q is not the name of a bucket", arg), exit.Usage, "holdfast bucket list shows the buckets")
	}
	return name, nil
}
