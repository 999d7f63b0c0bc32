package bucketcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
)

// Command returns holdfast bucket.
func Command(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "bucket", Short: "list buckets, and bring back what was deleted in them",
		Example: "  holdfast bucket list\n  holdfast bucket rewind photos --to 2h",
	}
	c.AddCommand(listCommand(a), duCommand(a), quotaCommand(a), rewindCommand(a), lockedCommand(a), putBackCommand(a), forgetCommand(a))
	c.AddCommand(createCommand(a))
	return cli.Group(c)
}

// bucketAndPrefix reads NAME or NAME/PREFIX/, also after s3://.
func bucketAndPrefix(arg string) (name, prefix string, err error) {
	name, prefix, _ = strings.Cut(strings.TrimPrefix(arg, "s3://"), "/")
	switch name, err = bucketName(name); {
	case err != nil || prefix == "":
	case bucket.Internal(name) || !bucket.ValidKey(prefix):
		err = exit.Usagef("%q is no prefix of an S3 bucket: it has at most 1,024 bytes of UTF-8, and ends in a slash", arg)
	case !bucket.ValidPrefix(prefix):
		err = exit.WithHint(errors.New("a prefix must end in a slash, so that 12 is not also 120"), exit.Usage, "write "+shell.Quote(arg+"/"))
	}
	return name, prefix, err
}

// bucketName reads a name as it was typed, also in the form s3://NAME/.
func bucketName(arg string) (string, error) {
	name := strings.TrimSuffix(strings.TrimPrefix(arg, "s3://"), "/")
	if !bucket.ValidName(name) && !bucket.Internal(name) {
		return "", exit.WithRemedy(fmt.Errorf("%q is not the name of a bucket", arg), exit.Usage, remedy.Stepf("%v shows the buckets", remedy.Command{"bucket", "list"}))
	}
	return name, nil
}
