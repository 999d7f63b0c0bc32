package bucketcmd

import (
	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
)

// createdMessage is printed by bucket create.
type createdMessage struct {
	Bucket           string `json:"bucket"`
	New              bool   `json:"new"`                         // false if it existed
	IgnorePublicACLs bool   `json:"ignore_public_acls,omitzero"` // the command has set that
	AllowPublicACLs  bool   `json:"allow_public_acls,omitzero"`  // the command has set that
}

func (createdMessage) MessageType() string { return "bucket_created" }

func createCommand(a *cli.App) *cobra.Command {
	var asked gateway.Creation
	c := &cobra.Command{
		Use: "create NAME", Short: "make an empty bucket, or choose whether ACLs can make it public", Args: cli.Exactly(1),
		Long: "Makes a private bucket, as an S3 client can. A bucket that exists keeps its objects.\n\n" +
			"A new bucket ignores the ACLs public-read and authenticated-read, as in MinIO. Requests with them\n" +
			"succeed, and signed links and policies work. Both flags also change a bucket that exists.",
		Example:           "  holdfast bucket create photos\n  holdfast bucket create logos --allow-public-acls",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			name, err := bucketName(args[0])
			if err != nil || bucket.Internal(name) {
				return exit.Usagef("%q cannot name a bucket: use 3 to 63 small letters, digits, dots and hyphens", args[0])
			}
			if asked.IgnorePublicACLs && asked.AllowPublicACLs {
				return exit.Usagef("--allow-public-acls and --ignore-public-acls cannot be used together")
			}
			asked.Name = name
			return gateways.With(c.Context(), a, true, func(client *gateway.Client) error {
				isNew, err := gateway.CreateBucket().Do(c.Context(), client, asked, gateway.Streams{})
				if err == nil {
					printCreated(a, createdMessage{name, isNew, asked.IgnorePublicACLs, asked.AllowPublicACLs})
				}
				return err
			})
		},
	}
	c.Flags().BoolVar(&asked.AllowPublicACLs, "allow-public-acls", false, "let an ACL such as public-read make an object or the listing public")
	c.Flags().BoolVar(&asked.IgnorePublicACLs, "ignore-public-acls", false, "let no ACL make anything public (default in a new bucket)")
	return c
}

func printCreated(a *cli.App, m createdMessage) {
	a.Report(m, func() {
		switch {
		case m.New && m.IgnorePublicACLs:
			a.Printf("bucket %s did not exist; it is made, and ignores public ACLs\n", m.Bucket)
		case m.New && m.AllowPublicACLs:
			a.Printf("bucket %s did not exist; it is made, and allows public ACLs\n", m.Bucket)
		case m.New:
			a.Printf("bucket %s is made\n", m.Bucket)
		case m.IgnorePublicACLs:
			a.Printf("bucket %s ignores public ACLs now\n", m.Bucket)
			a.Say("links and keys that relied on such an ACL get AccessDenied; uploads, signed links and the bucket's policy still work")
			a.Printf("to undo this: %v\n", remedy.Command{"bucket", "create", m.Bucket, "--allow-public-acls"})
		case m.AllowPublicACLs:
			a.Printf("bucket %s allows public ACLs now, also those that its objects already have\n", m.Bucket)
			a.Printf("to undo this: %v\n", remedy.Command{"bucket", "create", m.Bucket, "--ignore-public-acls"})
		default:
			a.Printf("bucket %s exists already\n", m.Bucket)
		}
	})
}
