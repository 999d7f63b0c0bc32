package nodecmd

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/internal/system/sockets"
	"holdfast/internal/typed"
	"holdfast/p2p"
)

func nodeAddress(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "address [IP]", Short: "print the line that tells others this node's new address", Args: cli.Between(0, 1),
		Long: "If the only node with an open port gets a new address, the others cannot find it. Send them this line.\n" +
			"They paste it into holdfast network mend, or give it to holdfast recover with --bootstrap. It holds no\n" +
			"secret. A node behind a router may not know the router's new address: give that as IP.",
		Example: "  holdfast node address\n  holdfast node address 203.0.113.7",
		RunE: func(c *cobra.Command, args []string) (err error) {
			var ip netip.Addr
			if len(args) == 1 {
				if ip, err = netip.ParseAddr(typed.Plain(args[0])); err != nil || ip.IsUnspecified() || ip.Zone() != "" {
					return exit.Usagef("%q is not an IP address, such as 203.0.113.7; for a name, use holdfast node hostname NAME", args[0])
				}
			}
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			at, err := site.Site{Dir: dir}.AddressLine(c.Context(), ip.Unmap())
			if err != nil {
				return err
			}
			a.Reportf(messages.NodeAddress{Line: at.Line, Addresses: at.Addrs}, "%s\n", at.Line)
			a.Say("the line names %s", strings.Join(at.Addrs, ", "))
			if at.Unsure {
				a.Say("if this machine's public address is not among them, look it up in the router, and run: %v", remedy.Command{"node", "address", "IP"})
			}
			a.Say("send the line to the other operators, merchants and guardians; on each machine they run: %s",
				remedy.Command{"network", "mend", "LINE"}.String()) // this machine's folder means nothing there
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

// hostNameMessage is printed by node hostname.
type hostNameMessage struct {
	HostName string `json:"host_name"` // empty if the node has none now
}

func (hostNameMessage) MessageType() string { return "node_host_name" }

func nodeHostName(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "hostname NAME", Short: "give this node a DNS name, so that others find it after its address changes", Args: cli.Exactly(1),
		Long: "NAME is a DNS name that follows this machine's public address, such as one from a router's dynamic DNS\n" +
			"service; off removes it. The node tells it to the others beside its addresses, without a restart. Each\n" +
			"machine learns it at its next contact.",
		Example: "  holdfast node hostname bakery.example.net",
		RunE: func(c *cobra.Command, args []string) error {
			name := typed.Plain(args[0])
			if name == "" || p2p.CheckHostName(name) != nil {
				return exit.Usagef("%q is not a host name, such as shop.example.net", args[0])
			}
			if name == "off" {
				name = ""
			}
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if err := (site.Site{Dir: dir}).SetHostName(name); err != nil {
				return err
			}
			printHostName(c.Context(), a, name)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

func printHostName(ctx context.Context, a *cli.App, name string) {
	a.Report(hostNameMessage{name}, func() {
		if name == "" {
			a.Printf("the node has no host name\n")
		} else {
			a.Printf("the node's host name is %s\n", name)
		}
	})
	if name == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if found, err := sockets.Of(ctx).Lookup(ctx, "ip", name); err != nil {
		a.Warn("%s leads nowhere yet; check its spelling, and the service that keeps it up to date", name)
	} else {
		var addrs []string
		for _, ip := range found {
			addrs = append(addrs, ip.String())
		}
		a.Say("it leads to %s now, which must be this machine's public address", strings.Join(addrs, ", "))
	}
	a.Say("kits that were printed earlier lack the name; to print one again: %v", remedy.Command{"vault", "paper", "--phrase-file", "KIT"})
}
