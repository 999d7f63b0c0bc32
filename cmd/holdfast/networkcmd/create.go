package networkcmd

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

func networkCreate(a *cli.App) *cobra.Command {
	var o offerFlags
	var name string
	c := &cobra.Command{
		Use: "create NETWORK --name NAME --offer SIZE", Short: "create a closed network, with this machine as its first node", Args: cli.Exactly(1),
		Long: "Makes an operator key, a node and a service that survives a reboot, and starts the node. Only those\n" +
			"who are invited can store in the network. The others must be able to reach the first node, so run\n" +
			"this on a machine with an open port. NETWORK has letters a-z, digits and hyphens. The command can be\n" +
			"repeated after an interruption.",
		Example: "  holdfast network create high-street --name bakery --offer 500GB",
		RunE: func(c *cobra.Command, args []string) error {
			network := typed.Plain(args[0])
			if name = typed.Name(name); name == "" && o.operator == "" {
				return exit.Usagef("--name is needed: what the others call you, such as --name bakery")
			}
			if err := cli.PlainName("--name", name); err != nil {
				return err
			}
			s, err := siteOf(o.dir)
			if err != nil {
				return err
			}
			offer, err := o.read(c.Context(), a, network)
			if err != nil {
				return err
			}
			e, err := s.Found(c.Context(), network, name, offer)
			if e.List == nil {
				return refused(err)
			}
			printEntered(a, createdKind, e, &o)
			if err := errors.Join(err, o.finishMail(a, e)); err != nil {
				return err
			}
			if strings.HasPrefix(network, "test-") {
				a.Warn("a network whose name begins with test- relaxes the waiting times that protect backups")
			}
			if needsHostName(e.Config) {
				a.Say("while only this node has an open port, the others cannot find it after a change of its address; to prevent that, give it a host name: %v",
					remedy.Command{"node", "hostname", "NAME"})
			}
			a.Say("next: %vholdfast network invite NAME", startFirst(e))
			return nil
		},
	}
	o.add(c)
	c.Flags().StringVar(&name, "name", "", "what the other participants call this operator")
	return c
}

func needsHostName(c nodeconfig.Config) bool {
	return c.HostName == "" && !thisnode.OnLoopbackOnly(c) && len(p2p.WithoutNames(c.Announce)) == len(c.Announce)
}
