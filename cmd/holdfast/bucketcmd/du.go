package bucketcmd

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// prefixUsageMessage is printed by bucket du for each prefix. It includes the longer prefixes, and the total comes last.
type prefixUsageMessage struct {
	Bucket      string `json:"bucket"`
	Prefix      string `json:"prefix"`         // empty for the whole bucket
	Objects     int64  `json:"objects"`        // the current ones
	Bytes       int64  `json:"bytes"`          // their size
	OldVersions int64  `json:"old_versions"`   // that are not current
	OldBytes    int64  `json:"old_bytes"`      // their size
	Markers     int64  `json:"delete_markers"` // that hide older versions
	Uploads     int64  `json:"uploads"`        // unfinished ones
	UploadBytes int64  `json:"upload_bytes"`   // the size of their parts
}

func (prefixUsageMessage) MessageType() string { return "bucket_usage" }

// du is one run of the command.
type du struct {
	gateway.Measuring
	csv bool
}

func duCommand(a *cli.App) *cobra.Command {
	var d du
	c := &cobra.Command{
		Use: "du NAME[/PREFIX/]", Short: "count the objects and bytes below each prefix of a bucket", Args: cli.Exactly(1),
		Long: "Prints a line for each prefix that ends in a slash, and the total last. A line includes the longer\n" +
			"prefixes. Old versions and unfinished uploads have their own columns. It works on any machine that may read.",
		Example:           "  holdfast bucket du shops\n  holdfast bucket du shops/12/ --depth 2 --csv > usage.csv",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) (err error) {
			switch d.Bucket, d.Prefix, err = bucketAndPrefix(args[0]); {
			case err != nil:
				return err
			case d.Depth < 0:
				return exit.Usagef("--depth cannot be negative; 0 prints only the total")
			case d.csv && a.JSON:
				return exit.Usagef("--csv and --json cannot be used together")
			}
			place := changes.Below(d.Bucket, d.Prefix)
			err = gateways.WithBelow(c.Context(), a, false, place, func(client *gateway.Client) error { return d.run(c.Context(), a, client) })
			return a.Written(err, remedy.Stepf("free some space, then run %v again", remedy.Command{"bucket", "du"}))
		},
	}
	c.Flags().IntVar(&d.Depth, "depth", 1, "how many `levels` of prefixes get their own lines; 0 prints only the total")
	c.Flags().BoolVar(&d.csv, "csv", false, "print CSV for a spreadsheet, with sizes in bytes")
	return c
}

func (d du) run(ctx context.Context, a *cli.App, client *gateway.Client) error {
	sent, done := printLines(a, d.print)
	state, err := gateway.MeasureBucket().Do(ctx, client, d.Measuring, gateway.Streams{Output: sent})
	if done(); err == nil && state.Stale {
		a.Say("the newest writes may be missing, since the gateway that writes has not confirmed these figures")
	}
	return err
}

// print returns what has ended the lines.
func (d du) print(a *cli.App, lines *json.Decoder) error {
	const columns = "%9v  %9s  %12v  %9s  %7v  %11s  %s\n"
	for first := true; ; first = false {
		var u bucket.Usage
		if err := lines.Decode(&u); err != nil {
			return err
		}
		size := prose.FormatSize
		a.Report(prefixUsageMessage{d.Bucket, u.Prefix, u.Objects, u.Bytes, u.OldVersions, u.OldBytes, u.Markers, u.Uploads, u.UploadBytes}, func() {
			if d.csv {
				if first { // Excel reads UTF-8 only after a byte order mark, and any later key may need it
					a.Printf("\uFEFFbucket,prefix,objects,bytes,old_versions,old_bytes,delete_markers,uploads,upload_bytes\n")
				}
				a.Printf("%s,%s,%d,%d,%d,%d,%d,%d,%d\n", cli.TextCell(d.Bucket), cli.TextCell(u.Prefix),
					u.Objects, u.Bytes, u.OldVersions, u.OldBytes, u.Markers, u.Uploads, u.UploadBytes)
			} else {
				if first {
					a.Printf(columns, "OBJECTS", "SIZE", "OLD VERSIONS", "OLD SIZE", "UPLOADS", "UPLOAD SIZE", "PREFIX")
				}
				a.Printf(columns, u.Objects, size(u.Bytes), u.OldVersions, size(u.OldBytes), u.Uploads, size(u.UploadBytes), d.Bucket+"/"+u.Prefix)
			}
		})
	}
}
