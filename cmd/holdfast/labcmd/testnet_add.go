package labcmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
)

func testnetAdd(a *cli.App) *cobra.Command {
	var dir, operator string
	c := &cobra.Command{
		Use: "add --dir DIR", Short: "add a node and wait until it is ready", Args: cli.Exactly(0),
		Example: "  holdfast testnet add --dir /tmp/net\n  holdfast testnet add --dir /tmp/net --operator op-2",
		RunE: func(c *cobra.Command, _ []string) error {
			n, err := attach(dir)
			if err != nil {
				return err
			}
			name, err := n.Add(c.Context(), operator)
			if err != nil {
				return err
			}
			return changed(a, "testnet_add", "add", []string{name})
		},
	}
	networkFlag(c, &dir)
	c.Flags().StringVar(&operator, "operator", "", "operator of the new node, such as op-9 (default: a new operator)")
	return c
}
