package vaultcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/nodehost"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/vault"
	"holdfast/vault/local"
)

func siteOf(h local.Home) site.Site { return site.Site{Home: h.Dir, Dir: nodehost.DefaultDir()} }

// inClosedNetwork fills in the addresses and operators of a new vault from the closed network that this machine
// has joined. So after "network join", "vault create shop" needs neither --bootstrap nor --operator.
//
// Values that the user gave are kept. Nothing is filled in if the flags name another network, or if --bootstrap
// names no node of this one. Without a joined network, a missing --bootstrap is a usage error.
func inClosedNetwork(ctx context.Context, h local.Home, c *vault.CreateOptions) error {
	own, err := pass.Open(h.Dir)
	switch given := len(c.Bootstrap) > 0; {
	case given && (err != nil || len(c.Operators) > 0 || c.Network != "" && c.Network != own.Name):
		return nil
	case errors.Is(err, pass.ErrNone), err == nil && c.Network != "" && c.Network != own.Name:
		return exit.WithRemedy(errors.New("--bootstrap is needed"), exit.Usage,
			remedy.Stepf("give the address of a node with --bootstrap ADDR; or join a closed network first: %v", remedy.Command{"network", "join", "CODE"}))
	}
	v, err := siteOf(h).Look(ctx, 2*site.Patience)
	switch {
	case len(c.Bootstrap) > 0 && (err != nil || !namesNodeOf(v.List, c.Bootstrap)):
		return nil
	case err != nil:
		return err
	case len(c.Bootstrap)+len(v.Bootstrap) == 0:
		return exit.AwaitNodes(fmt.Errorf("no node of network %s answers", v.List.Name()), exit.Network, remedy.Stepf("%v lists the operators; try again when their nodes run",
			remedy.Command{"network", "status"}))
	case len(c.Bootstrap) == 0:
		c.Bootstrap = v.Bootstrap[:min(len(v.Bootstrap), maxFirstAddrs)]
	}
	if len(c.Operators) == 0 {
		for _, p := range v.List.Operators() {
			c.Operators = append(c.Operators, p.Key)
		}
	}
	return nil
}

// maxFirstAddrs limits the bootstrap addresses of a new vault. They are printed on the kit, which also lists
// the members' addresses, and should stay short.
const maxFirstAddrs = 4

func namesNodeOf(l *network.List, addrs []string) bool {
	return slices.ContainsFunc(l.Nodes(), func(node ident.PublicKey) bool {
		return slices.ContainsFunc(addrs, func(a string) bool { return strings.HasSuffix(a, "/p2p/"+p2p.PeerID(node)) })
	})
}

// Inherit records in the closed network that a vault belongs to this machine's participant. It is called after
// the machine has joined the vault with the recovery words, and site.Inherits decides whether that is right.
//
// For example, the bakery loses its machine and is invited again, which makes it a new participant of the same
// name. Its vault is still listed under the old participant, until Inherit claims it for the new one.
// A failure is only a warning, because the machine has joined the vault either way.
func Inherit(ctx context.Context, a *cli.App, h local.Home, networkName string, owner ident.PrivateKey) {
	if own, err := pass.Open(h.Dir); err != nil || own.Name != networkName || own.Self.IsZero() {
		return
	}
	claimed, err := siteOf(h).Claim(ctx, owner, func(l *network.List, self ident.PublicKey) (bool, error) {
		return site.Inherits(l, self, owner.Public()), nil
	})
	if err != nil {
		a.Warn("if you were invited again after this vault was made, run %v; that has failed just now: %v",
			remedy.Command{"network", "claim", "--phrase-file", "KIT"}, err)
	} else if claimed {
		a.Say("the vault is now claimed for this machine's participant in network %s", networkName)
	}
}
