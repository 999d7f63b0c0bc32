package bucketcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// bucketMessage is printed by bucket list for each bucket.
type bucketMessage struct {
	Name        string   `json:"name"`             // of the bucket
	Created     cli.Time `json:"created,omitzero"` // when the bucket was made
	Versioned   bool     `json:"versioned"`        // it keeps old versions
	Locking     bool     `json:"object_lock"`      // it has S3 object lock
	Objects     int64    `json:"objects"`          // the current ones
	Bytes       int64    `json:"bytes"`            // their size
	OldVersions int64    `json:"old_versions"`     // that are not current
	OldBytes    int64    `json:"old_bytes"`        // their size
	Stale       bool     `json:"stale"`            // the newest writes may be missing
}

func (bucketMessage) MessageType() string { return "bucket" }

func listCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the buckets, with their objects and sizes", Args: cli.Exactly(0),
		Long:    "Asks the gateway that runs on this machine. Without one, it reads the buckets from the nodes.",
		Example: "  holdfast bucket list",
		RunE: func(c *cobra.Command, _ []string) error {
			return gateways.With(c.Context(), a, false, func(client *gateway.Client) error {
				l, err := gateway.ListBuckets().Do(c.Context(), client, struct{}{}, gateway.Streams{})
				if err == nil && len(l.Buckets) == 0 && l.State.Unsure {
					err = fmt.Errorf("cannot tell whether the vault has buckets: %w", table.ErrUnavailable)
				}
				if err == nil {
					printList(a, l)
				}
				return err
			})
		},
	}
}

func printList(a *cli.App, l gateway.Listing) {
	if l.State.Needs > 0 {
		a.Warn("%s, and %s", l.State.Fullness(), l.State.Shortage())
	}
	width := len("BUCKET")
	for _, b := range l.Buckets {
		width = max(width, len(b.Name))
	}
	if len(l.Buckets) == 0 {
		a.Annotatef("the vault has no buckets\n")
		a.Say("next: %v, and make a bucket with any S3 client", remedy.Command{"serve", "s3"})
		return
	}
	a.Annotatef("%-*s  %9s  %9s\n", width, "BUCKET", "OBJECTS", "SIZE")
	for _, b := range l.Buckets {
		a.Reportf(bucketMessage{b.Name, cli.Time(b.Created), b.Versioned, b.Locking, b.Objects, b.Bytes, b.OldVersions, b.OldBytes, l.State.Stale},
			"%s\n", strings.TrimRight(fmt.Sprintf("%-*s  %9d  %9s  %s", width, b.Name, b.Objects, prose.FormatSize(b.Bytes), notes(b)), " "))
	}
	if l.State.Stale {
		a.Say("the newest writes may be missing, since the gateway that writes has not confirmed this list")
	}
}

func notes(b gateway.Listed) string {
	var all []string
	if b.Locking {
		all = append(all, "object lock")
	} else if b.Versioned {
		all = append(all, "versioned")
	}
	if b.OldVersions > 0 {
		all = append(all, fmt.Sprintf("%s (%s)", prose.Plural(int(b.OldVersions), "old version"), prose.FormatSize(b.OldBytes)))
	}
	return strings.Join(all, ", ")
}
