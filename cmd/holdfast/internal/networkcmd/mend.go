package networkcmd

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisnode"
	"holdfast/internal/node/nodehost"
	"holdfast/p2p"
)

// mendedMessage is printed by network mend once this machine knows the node's new address.
type mendedMessage struct {
	Network  string `json:"network"`
	Operator string `json:"operator"` // of the node that has moved
	Node     bool   `json:"node"`     // this machine's own node knows the address too
}

func (mendedMessage) MessageType() string { return "network_mended" }

func networkMend(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "mend LINE", Short: "tell this machine the new address of a node", Args: cobra.ArbitraryArgs,
		Long: "LINE is what holdfast node address has printed on the node that has moved, a file that holds it, or -\n" +
			"for standard input. Paste it once on each machine. Its node, its vaults and its guardian then use the\n" +
			"new address, without a restart. The address is taken only if that node answers there.",
		Example: "  holdfast network mend hfinv1...",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := siteOf(dir)
			if err != nil {
				return err
			}
			e, err := readLine(c.Context(), a, args, "paste the line and press Enter")
			if err != nil {
				return err
			}
			addrs, err := e.Address()
			if err != nil {
				return err
			}
			m, err := s.Mend(c.Context(), addrs)
			if errors.Is(err, p2p.ErrUnreachable) {
				return exit.WithHint(err, exit.Network, "ask its operator whether the node runs and its port is open; "+
					"behind a router, the line needs the router's new address: holdfast node address IP")
			}
			if err != nil {
				return err
			}
			printMended(a, mendedMessage(m))
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

func printMended(a *cli.App, m mendedMessage) {
	switch {
	case a.JSON:
		a.Emit(m)
	case m.Node:
		a.Printf("found %s of network %s; this machine's node, vaults and guardian now use its new address\n", m.Operator, m.Network)
	default:
		a.Printf("found %s of network %s; this machine's vaults and guardian now use its new address\n", m.Operator, m.Network)
	}
	if user := os.Getenv("SUDO_USER"); user != "" {
		a.Say("for the vaults and the guardian of the user %s, run the command again without sudo", user)
	}
	if !m.Node && nodehost.Installed() {
		a.Say("for the package's node, run the command again with sudo")
	}
}
