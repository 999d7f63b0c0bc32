package ipfscmd

import (
	"context"
	"slices"

	"github.com/ipfs/go-cid"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/rootreceipt"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/vault/local"
)

// receiptMessage is printed by receipt --output for an IPFS root.
type receiptMessage struct {
	gateways.RootStatement
	Entry  string `json:"entry"`  // the bucket commit
	Whole  bool   `json:"whole"`  // false if holders sign only for the data that this commit added
	Output string `json:"output"` // the receipt's file
}

func (receiptMessage) MessageType() string { return "ipfs_receipt" }

// WithRoots lets the command receipt take an IPFS root in place of a snapshot.
func WithRoots(a *cli.App, c *cobra.Command) *cobra.Command {
	snapshot, output := c.RunE, ""
	c.Use, c.Short = "receipt SNAP|CID > FILE", "write a receipt that proves who stores a snapshot or an IPFS root"
	c.Long += "\n\nFor a pinned or published IPFS root it makes a commit, and prints a digest of the receipt to record in\n" +
		"a transaction. The operators attest that commit's encrypted data. Only this device states that the root\n" +
		"is in it. The receipt names the root, and does not keep its data."
	c.Example += "\n  holdfast receipt bafybei... --output site.receipt"
	c.Flags().StringVarP(&output, "output", "o", "", "for an IPFS root: write to this new file, and print the digest on standard output")
	c.RunE = func(c *cobra.Command, args []string) error {
		root, path, err := dag.ParsePath(args[0])
		if err != nil || len(path) > 0 || dag.Inline(root) { // a snapshot's ID can begin like an identity CID
			if output != "" {
				return exit.Usagef("--output is only for an IPFS root, and %.80q is none; redirect a snapshot's receipt to a file", args[0])
			}
			return snapshot(c, args)
		}
		if name := flagOfSnapshots(c); name != "" {
			return exit.Usagef("--%s is only for a snapshot, not for an IPFS root", name)
		}
		return writeReceipt(c.Context(), destination{a: a, file: output}, root, c.Flag("brief").Value.String() == "true")
	}
	return c
}

// flagOfSnapshots returns a flag that was given, and has no meaning for a root.
func flagOfSnapshots(c *cobra.Command) (name string) {
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && !slices.Contains([]string{"output", "brief"}, f.Name) {
			name = f.Name
		}
	})
	return name
}

func writeReceipt(ctx context.Context, to destination, root cid.Cid, brief bool) error {
	if err := to.check(); err != nil {
		return err
	}
	if err := local.Absent(to.file); err != nil { // its digest may be recorded already
		return err
	}
	a := to.a
	file, err := issue(ctx, a, root, brief)
	if err != nil {
		return err
	}
	shown, err := rootreceipt.Verify(file)
	if err == nil && to.file == "" {
		_, err = a.Out.Write(file)
	} else if err == nil {
		err = atomicfile.WriteFile(to.file, file, 0o644)
	}
	if err != nil {
		return err
	}
	m := receiptMessage{gateways.StatementOf(shown, file), shown.Statement.Entry.String(), shown.Commit.Whole, to.file}
	a.Report(m, func() {
		if to.file == "" {
			a.Tell("digest " + m.Digest)
		} else {
			a.Printf("%s\n", m.Digest)
		}
	})
	for _, line := range gateways.Attested(shown.Commit) {
		a.Say("%s", line)
	}
	a.Say("record the digest, and keep the file; %v checks it", remedy.Command{"verify-receipt"})
	return a.Written(nil, remedy.Stepf("the digest is 0x and the SHA-256 of the file"))
}

func issue(ctx context.Context, a *cli.App, root cid.Cid, brief bool) ([]byte, error) {
	var statement rootreceipt.Statement
	err := gateways.With(ctx, a, true, func(client *gateway.Client) (err error) {
		statement, err = gateway.CommitRoot().Do(ctx, client, root, gateway.Streams{})
		return err
	})
	if err != nil {
		return nil, err
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return rootreceipt.Issue(ctx, s.Replica, statement, brief)
}
