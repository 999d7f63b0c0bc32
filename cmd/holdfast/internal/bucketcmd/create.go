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
	Bucket           string `json:"bucket"`
	New              bool   `json:"new"`                         // false if it existed
	IgnorePublicACLs bool   `json:"ignore_public_acls,omitzero"` // the command has set that
}

func (createdMessage) MessageType() string { return "bucket_created" }

func createCommand(a *cli.App) *cobra.Command {
	var ignoreACLs bool
	c := &cobra.Command{
		Use: "create NAME", Short: "make an empty bucket, or close one that ACLs have made public", Args: cli.Exactly(1),
		Long: "Makes a private bucket, as an S3 client can. A bucket that exists keeps its objects.\n\n" +
			"With --ignore-public-acls, the ACLs public-read and authenticated-read open nothing in the bucket,\n" +
			"as in MinIO. Links that rely on them stop working. Uploads, signed links and policies still work.",
		Example:           "  holdfast bucket create photos\n  holdfast bucket create contracts --ignore-public-acls",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			name, err := bucketName(args[0])
			if err != nil || bucket.Internal(name) {
				return exit.Usagef("%q cannot name a bucket: use 3 to 63 small letters, digits, dots and hyphens", args[0])
			}
			return gateways.With(c.Context(), a, true, func(client *gateway.Client) error {
				task := gateway.CreateBucket()
				if ignoreACLs {
					task = gateway.IgnorePublicACLs()
				}
				isNew, err := task.Do(c.Context(), client, name, gateway.Streams{})
				if err == nil {
					printCreated(a, createdMessage{name, isNew, ignoreACLs})
				}
				return err
			})
		},
	}
	c.Flags().BoolVar(&ignoreACLs, "ignore-public-acls", false, "let no ACL make an object public, also in a bucket that exists")
	return c
}

func printCreated(a *cli.App, m createdMessage) {
	switch {
	case a.JSON:
		a.Emit(m)
	case m.New && m.IgnorePublicACLs:
		a.Printf("bucket %s did not exist; it is made, and ignores public ACLs\n", m.Bucket)
	case m.New:
		a.Printf("bucket %s is made\n", m.Bucket)
	case m.IgnorePublicACLs:
		a.Printf("bucket %s ignores public ACLs now\n", m.Bucket)
		a.Say("links and keys that relied on such an ACL get AccessDenied; uploads, signed links and the bucket's policy still work")
		a.Say("to undo this, delete the bucket's public access block with an S3 client")
	default:
		a.Printf("bucket %s exists already\n", m.Bucket)
	}
}
