package labcmd

import (
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/testnet"
)

func TestnetCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "testnet", Short: "run a test network of real node processes on this machine",
		Example: "  holdfast testnet up --nodes 8 --operators 8 --dir /tmp/net\n  holdfast testnet break --dir /tmp/net wipe node-3\n  holdfast testnet heal --dir /tmp/net node-3\n  holdfast testnet down --dir /tmp/net",
	}
	c.AddCommand(testnetUp(a), testnetStatus(a), testnetBreak(a), testnetHeal(a), testnetAdd(a), testnetWeb(a), testnetDown(a))
	return cli.Group(c)
}

func testnetUp(a *cli.App) *cobra.Command {
	var config testnet.Config
	var capacity string
	var show bool
	pace := hurried
	c := &cobra.Command{
		Use: "up --dir DIR", Short: "start a network and wait until it is ready", Args: cli.Exactly(0),
		Example: "  holdfast testnet up --nodes 8 --operators 8 --dir /tmp/net",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(config.Dir); err != nil {
				return err
			}
			var err error
			if config.Capacity, err = cli.ParseSize(capacity); err != nil {
				return err
			}
			if config.Program, err = os.Executable(); err != nil {
				return err
			}
			config.Node = pace.set
			n, err := testnet.Up(c.Context(), config)
			if err != nil {
				return err
			}
			a.Report(upMessage{Dir: n.Dir(), Network: n.Name(), Nodes: n.Names(), Bootstrap: n.Bootstrap(), BootstrapFile: n.BootstrapFile()}, func() {
				a.Printf("network %s is ready: %d nodes\nbootstrap %s\n", n.Name(), len(n.Names()), cli.FileName(n.BootstrapFile()))
				a.Say("next: %v", remedy.Command{"vault", "create", "shop", "--bootstrap", n.BootstrapFile()})
			})
			if show {
				return showNetwork(c.Context(), a, n.Dir())
			}
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&config.Dir, "dir", "", "an empty folder for the network")
	f.IntVar(&config.Nodes, "nodes", 8, "number of nodes")
	f.IntVar(&config.Operators, "operators", 0, "number of operators (default: one for each node)")
	f.IntVar(&config.Zones, "zones", 0, "number of zones (default: one for each operator)")
	f.StringVar(&config.Network, "network", testnet.DefaultNetwork, "name of the network; begins with test-")
	cli.SpanFlag(c.Flags(), &pace.repairAfter, "repair-after", pace.repairAfter, "how long a node may be down before its shards are rebuilt; real networks use 24h")
	cli.SpanFlag(c.Flags(), &pace.auditEvery, "audit-every", pace.auditEvery, "time between audits of each holder; real networks use 2h")
	f.BoolVar(&show, "web", false, "also serve a web page of the network, until interrupted")
	cli.SizeFlag(f, &capacity, "capacity", "20GiB", "disk space that each node offers")
	return c
}

// attach takes over the network in dir.
func attach(dir string) (*testnet.Network, error) {
	if err := thisnode.NeedDir(dir); err != nil {
		return nil, err
	}
	return testnet.Attach(dir, slog.New(slog.DiscardHandler))
}

func networkFlag(c *cobra.Command, dir *string) {
	c.Flags().StringVar(dir, "dir", "", "the network's folder")
}

func testnetStatus(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "status --dir DIR", Short: "show the status of every node", Args: cli.Exactly(0),
		Example: "  holdfast testnet status --dir /tmp/net",
		RunE: func(c *cobra.Command, _ []string) error {
			n, err := attach(dir)
			if err != nil {
				return err
			}
			up := 0
			for _, s := range n.Status(c.Context()) {
				if s.State == "running" {
					up++
				}
				a.Reportf(nodeMessage{s}, "%s\n", describeNode(s))
			}
			a.Say("%d of %d nodes serve", up, len(n.Names()))
			return nil
		},
	}
	networkFlag(c, &dir)
	return c
}

func describeNode(s testnet.NodeState) string {
	line := s.Name + "  " + s.Operator + "  " + s.State
	if s.Status != nil {
		line += "  " + prose.FormatSize(s.Status.Used) + " used"
		if s.Status.Reason != "" {
			line += "  (" + s.Status.Reason + ")"
		}
	}
	return line
}

func testnetBreak(a *cli.App) *cobra.Command {
	var dir string
	var hows []string
	for _, h := range testnet.Harms() {
		hows = append(hows, string(h))
	}
	c := &cobra.Command{
		Use: "break --dir DIR " + strings.Join(hows, "|") + " NAME|operator=NAME", Short: "break nodes, to see what happens", Args: cli.Exactly(2),
		Example: "  holdfast testnet break --dir /tmp/net kill node-2\n  holdfast testnet break --dir /tmp/net wipe operator=op-3",
		RunE: func(c *cobra.Command, args []string) error {
			n, err := attach(dir)
			if err != nil {
				return err
			}
			names, err := n.Break(c.Context(), testnet.Harm(args[0]), args[1])
			if err != nil {
				return err
			}
			return changed(a, "testnet_break", args[0], names)
		},
	}
	networkFlag(c, &dir)
	return c
}

func testnetHeal(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "heal --dir DIR NAME|operator=NAME", Short: "make broken nodes work again", Args: cli.Exactly(1),
		Example: "  holdfast testnet heal --dir /tmp/net node-2",
		RunE: func(c *cobra.Command, args []string) error {
			n, err := attach(dir)
			if err != nil {
				return err
			}
			names, err := n.Heal(c.Context(), args[0])
			if err != nil {
				return err
			}
			return changed(a, "testnet_heal", "heal", names)
		},
	}
	networkFlag(c, &dir)
	return c
}

func testnetDown(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "down --dir DIR", Short: "stop all nodes, and keep the folder", Args: cli.Exactly(0),
		Example: "  holdfast testnet down --dir /tmp/net",
		RunE: func(c *cobra.Command, _ []string) error {
			n, err := attach(dir)
			if err != nil {
				return err
			}
			if err := n.Down(c.Context()); err != nil {
				return err
			}
			return changed(a, "testnet_down", "down", n.Names())
		},
	}
	networkFlag(c, &dir)
	return c
}

func changed(a *cli.App, messageType, what string, names []string) error {
	a.Reportf(changedMessage{what, names, messageType}, "%s: %s\n", what, strings.Join(names, " "))
	return nil
}
