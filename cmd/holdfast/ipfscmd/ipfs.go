package ipfscmd

import (
	"strings"

	"github.com/ipfs/go-cid"
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/prose"
)

// Command returns holdfast ipfs, with the subcommands that other packages define.
func Command(a *cli.App, others ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: "ipfs", Short: "manage IPFS pins, published roots, tokens and the service",
		Example: "  holdfast ipfs pins\n  holdfast ipfs publish bafybei...\n  holdfast ipfs token add laptop",
	}
	c.AddCommand(pinsCommand(a), unpinCommand(a), publishCommand(a), unpublishCommand(a))
	c.AddCommand(others...)
	return cli.Group(c)
}

// parseRoot reads a CID, also with /ipfs/ or ipfs:// before it.
func parseRoot(text string) (cid.Cid, error) {
	root, path, err := dag.ParsePath(text)
	if err != nil {
		return root, exit.UsageError(err)
	}
	if len(path) > 0 {
		return root, exit.Usagef("give a CID without a path: %.80q", strings.Join(path, "/"))
	}
	return root, nil
}

func sizeText(s ipfs.Size) string {
	return prose.Plural(int(s.Blocks), "block") + ", " + prose.FormatSize(s.Bytes)
}
