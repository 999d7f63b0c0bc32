package networkcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
)

// NetworkCommand returns the command network.
func NetworkCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "network", Short: "create or join a closed network, and invite others to it",
		Example: "  holdfast network create high-street --name bakery --offer 500GB\n  holdfast network invite books\n" +
			"  holdfast network join CODE --offer 500GB\n  holdfast network admit books\n  holdfast network status",
	}
	c.AddCommand(networkCreate(a), networkInvite(a), networkJoin(a), networkAdmit(a), networkStatus(a), networkRemove(a), networkClaim(a), networkMend(a))
	return cli.Group(c)
}

// siteOf returns this machine's site, with the node's folder that --dir names.
func siteOf(dir string) (site.Site, error) {
	if err := thisnode.NeedDir(dir); err != nil {
		return site.Site{}, err
	}
	h, err := cli.Home()
	return site.Site{Home: h.Dir, Dir: dir}, err
}

// orderRefused explains why the site's node has not invited or voted.
func orderRefused(s site.Site, err error) error {
	switch {
	case errors.Is(err, network.ErrStranger):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("%v lists the participants", remedy.Command{"network", "status"}))
	case errors.Is(err, network.ErrRemoved):
		return exit.WithRemedy(err, exit.NoRight, remedy.Stepf("a removal is final; %v shows who still takes part, and can invite", remedy.Command{"network", "status"}))
	case !errors.Is(err, nodeconfig.ErrNoNode) && !errors.Is(err, node.ErrNotRunning):
		return err
	}
	if n, none := pass.Open(s.Home); none == nil && n.List != nil {
		if self, ok := n.List.Participant(n.Self); ok && !self.Operator {
			return exit.WithRemedy(errors.New("only operators invite, admit and vote, and this machine takes part as a merchant"), exit.NoRight,
				remedy.Stepf("ask one of the operators that %v lists", remedy.Command{"network", "status"}))
		}
	}
	return err
}
