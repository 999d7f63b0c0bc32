package bucketcmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/gateways"
	"holdfast/internal/bucket"
	"holdfast/internal/gateway"
)

// createdMessage is printed by bucket create.
type createdMessage struct {
	Bucket string `json:"bucket"`
	New    bool   `json:"new"` // false if it existed
}

func (createdMessage) MessageType() string { return "bucket_created" }

func createCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "create NAME", Short: "make an empty bucket", Args: cli.Exactly(1),
		Long:              "Makes a private bucket, as an S3 client can. A bucket that exists stays as it is.",
		Example:           "  holdfast bucket create photos",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			name, err := bucketName(args[0])
			if err != nil || bucket.Internal(name) {
				return exit.Usagef("%q cannot name a bucket: use 3 to 63 small letters, digits, dots and hyphens", args[0])
			}
			return gateways.With(c.Context(), a, true, func(client *gateway.Client) error {
				isNew, err := gateway.CreateBucket().Do(c.Context(), client, name, gateway.Streams{})
				switch {
				case err != nil:
				case a.JSON:
					a.Emit(createdMessage{name, isNew})
				case isNew:
					a.Printf("bucket %s is made\n", name)
				default:
					a.Printf("bucket %s exists already\n", name)
				}
				return err
			})
		},
	}
}
