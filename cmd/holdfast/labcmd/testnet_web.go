package labcmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/remedy"
	"holdfast/testnet"
	"holdfast/testnet/dashboard"
)

func testnetWeb(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "web --dir DIR", Short: "show a network in a browser, with buttons to break and heal it", Args: cli.Exactly(0),
		Long: "Serves a page on a free port of 127.0.0.1 until interrupted; the nodes keep running. Keep the\n" +
			"address private: it contains a secret that allows breaking the network.",
		Example: "  holdfast testnet web --dir /tmp/net",
		RunE: func(c *cobra.Command, _ []string) error {
			if _, err := attach(dir); err != nil {
				return err
			}
			return showNetwork(c.Context(), a, dir)
		},
	}
	networkFlag(c, &dir)
	return c
}

// showNetwork serves the page of the network in dir until ctx ends, which is its
// ordinary end.
func showNetwork(ctx context.Context, a *cli.App, dir string) error {
	s, err := dashboard.Open(dashboard.Config{Network: func() (*testnet.Network, error) { return attach(dir) }})
	if err != nil {
		return err
	}
	a.Report(webMessage{s.URL()}, func() {
		a.Printf("%s\n", s.URL())
		a.Say("open this address in a browser on this machine; Ctrl-C stops only the page; to stop the nodes: %v", remedy.Command{"testnet", "down", "--dir", dir})
	})
	return s.Serve(ctx)
}
