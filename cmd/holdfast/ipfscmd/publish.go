package ipfscmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
)

// publishedMessage is printed by ipfs publish.
type publishedMessage struct {
	Root   string `json:"root"`          // the root's CID
	Blocks int64  `json:"blocks"`        // below the root
	Bytes  int64  `json:"bytes"`         // their size
	URL    string `json:"url,omitempty"` // of its CAR, if this machine serves IPFS
}

func (publishedMessage) MessageType() string { return "ipfs_published" }

// unpublishedMessage is printed by ipfs unpublish.
type unpublishedMessage struct {
	Root string `json:"root"` // the root's CID
}

func (unpublishedMessage) MessageType() string { return "ipfs_unpublished" }

func publishCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "publish CID", Short: "let anyone read a root from the trustless gateway", Args: cli.Exactly(1),
		Long: "Every client that reaches holdfast serve ipfs can then read all blocks below the root, without a token.\n" +
			"The DAG must be complete. A published root is kept like a pinned one. Nothing is announced to any network.",
		Example: "  holdfast ipfs publish bafybei...",
		RunE:    func(c *cobra.Command, args []string) error { return publish(c.Context(), a, args[0]) },
	}
}

func publish(ctx context.Context, a *cli.App, text string) error {
	root, err := parseRoot(text)
	if err != nil {
		return err
	}
	return gateways.With(ctx, a, true, func(client *gateway.Client) error {
		size, err := gateway.Publish().Do(ctx, client, root, gateway.Streams{})
		if err != nil {
			return err
		}
		m := publishedMessage{Root: root.String(), Blocks: size.Blocks, Bytes: size.Bytes}
		if door := client.Door(gateway.IPFSDoor); door != "" {
			m.URL = door + "/ipfs/" + m.Root + "?format=car"
		}
		a.Report(m, func() {
			a.Printf("published %s (%s)\n", root, sizeText(size))
			if m.URL == "" {
				a.Say("this machine does not serve it yet; next: %v", remedy.Command{"serve", "ipfs"})
			} else {
				a.Printf("%s\n", m.URL)
			}
		})
		return nil
	})
}

func unpublishCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "unpublish CID", Short: "stop serving a root from the trustless gateway", Args: cli.Exactly(1),
		Long:    "Its pins stay. Blocks that another published root has stay public, and so do copies that others have made.",
		Example: "  holdfast ipfs unpublish bafybei...",
		RunE: func(c *cobra.Command, args []string) error {
			root, err := parseRoot(args[0])
			if err != nil {
				return err
			}
			return gateways.With(c.Context(), a, true, func(client *gateway.Client) error {
				if _, err := gateway.Unpublish().Do(c.Context(), client, root, gateway.Streams{}); err != nil {
					return err
				}
				a.Reportf(unpublishedMessage{root.String()}, "unpublished %s; unless it is pinned, its blocks are removed after a week\n", root)
				return nil
			})
		},
	}
}
