package ipfscmd

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// WithFiles lets the command get write UnixFS files too. A CID that put could have printed is first looked
// for among the objects.
func WithFiles(a *cli.App, c *cobra.Command) *cobra.Command {
	object := c.RunE
	c.Use, c.Short = "get CID[/PATH]", "write one object or IPFS file to standard output, or into a file"
	c.Long = "Writes an object that holdfast put has stored, or a UnixFS file that was imported or pinned.\nA path leads through IPFS directories."
	c.Example += "\n  holdfast get bafybei.../docs/index.html > index.html"
	c.RunE = func(c *cobra.Command, args []string) error {
		to := destination{a, c.Flag("output").Value.String(), c.Flag("overwrite").Value.String() == "true"}
		if _, err := ident.ParseCID(args[0]); err != nil {
			return getFile(c.Context(), to, args[0])
		}
		noObject := object(c, args)
		if !errors.Is(noObject, catalog.ErrNoSnapshot) && !errors.Is(noObject, poll.ErrUnsure) || !hasBuckets(a) {
			return noObject
		}
		if err := getFile(c.Context(), to, args[0]); !errors.Is(err, gateway.ErrNoRoot) {
			return err
		}
		return noObject
	}
	return c
}

// hasBuckets reports whether the last sync has found a bucket commit, or that is not known.
func hasBuckets(a *cli.App) bool {
	c, err := gateways.Config(a)
	if err != nil {
		return true
	}
	rep, err := replica.Cached(c.Home, c.Name)
	if err != nil {
		return true
	}
	for _, lane := range rep.History.Lanes {
		if slices.ContainsFunc(lane, history.Link.IsBucketCommit) {
			return true
		}
	}
	return false
}

func getFile(ctx context.Context, to destination, path string) error {
	if _, _, err := dag.ParsePath(path); err != nil {
		return exit.UsageError(err)
	}
	if err := to.check(); err != nil {
		return err
	}
	return gateways.With(ctx, to.a, false, func(client *gateway.Client) error {
		return to.write(ctx, path, 0, func(w io.Writer) error {
			_, err := gateway.GetFile().Do(ctx, client, []byte(path), gateway.Streams{Output: w})
			return err
		})
	})
}
