package bucketcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

// quotaMessage is printed by bucket quota.
type quotaMessage struct {
	Bucket   string `json:"bucket"`
	Limit    *int64 `json:"limit,omitzero"` // in bytes; absent without a quota
	Used     *int64 `json:"used,omitzero"`  // by objects, old versions and unfinished uploads
	Counting bool   `json:"counting"`       // the first count has not ended, so used is too low
}

func (quotaMessage) MessageType() string { return "bucket_quota" }

func quotaCommand(a *cli.App) *cobra.Command {
	var each bool
	c := &cobra.Command{
		Use: "quota NAME[/PREFIX/] [SIZE | none]", Short: "show or set how much a bucket or a prefix may hold", Args: cli.Between(1, 2),
		Long: "Limits the bytes of a bucket's objects, old versions and unfinished uploads together. Uploads that do\n" +
			"not fit are refused, and raise an alarm. Deletions and rewinds always work. No S3 client can change\n" +
			"a quota. Set it on the machine of the gateway that writes.\n\n" +
			"--each-prefix sets the default for every top-level prefix. NAME/PREFIX/ makes an exception, and the\n" +
			"size default ends it. A full prefix raises no alarm.",
		Example: "  holdfast bucket quota photos 500GB\n  holdfast bucket quota photos none\n" +
			"  holdfast bucket quota shops 2GB --each-prefix\n  holdfast bucket quota shops/12/ 50GB",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			name, prefix, err := bucketAndPrefix(args[0])
			switch {
			case err != nil:
				return err
			case each && prefix != "":
				return exit.Usagef("--each-prefix needs a bucket without a prefix")
			case each || prefix != "":
				return prefixQuota(c.Context(), a, prefixquota.Place{Bucket: name, Prefix: prefix}, args[1:])
			}
			l, err := parseLimiting(name, args[1:])
			if err != nil {
				return err
			}
			task := gateway.ShowQuota()
			if len(args) > 1 {
				task = gateway.SetQuota()
			}
			return gateways.With(c.Context(), a, task.Writes, func(client *gateway.Client) error {
				q, err := task.Do(c.Context(), client, l, gateway.Streams{})
				if err == nil {
					printQuota(a, l.Bucket, q)
					mentionPrefixQuotas(c.Context(), a, client, name)
				}
				return err
			})
		},
	}
	c.Flags().BoolVar(&each, "each-prefix", false, "show or set the quota that each top-level prefix has")
	return c
}

func parseLimiting(name string, args []string) (gateway.Limiting, error) {
	switch {
	case bucket.Internal(name):
		return gateway.Limiting{}, exit.Usagef("%q cannot have a quota; only an S3 bucket can", name)
	case len(args) == 0 || strings.EqualFold(args[0], "none"):
		return gateway.Limiting{Bucket: name, Limit: -1}, nil
	}
	size, err := typed.ParseSize(args[0])
	if err != nil {
		return gateway.Limiting{}, exit.Usagef("%w; none removes the quota", err)
	}
	return gateway.Limiting{Bucket: name, Limit: int64(size)}, nil
}

func printQuota(a *cli.App, name string, q *table.Quota) {
	m := quotaMessage{Bucket: name}
	if q != nil {
		m = quotaMessage{name, &q.Limit, &q.Used, len(q.Uncounted) > 0}
	}
	a.Report(m, func() {
		if q == nil {
			a.Printf("bucket %s has no quota\n", name)
		} else {
			a.Printf("bucket %s uses %s of its quota of %s%s\n", name, prose.FormatSize(q.Used), prose.FormatSize(q.Limit),
				prose.Mark(q.Room() == 0, ", so uploads are refused"))
		}
	})
	if m.Counting {
		a.Warn("the bucket is only partly counted, and may exceed its quota; to finish: %v", remedy.Command{"bucket", "quota", name, fmt.Sprintf("%d", q.Limit)})
	}
}
