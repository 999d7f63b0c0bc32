package nodecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/p2p"
)

func nodeRequest(a *cli.App) *cobra.Command {
	var n nodeFlags
	var out string
	var newVolume bool
	c := &cobra.Command{
		Use: "request --out FILE", Short: "write a certificate request for an operator key that is kept offline", Args: cli.Exactly(0),
		Long: "Writes a request file, which is not secret. The operator signs it on the machine that has the\n" +
			"key, with holdfast operator certify. With --capacity and --network, the command first creates a\n" +
			"node in an empty folder. Without them, it requests the next certificate for the existing node,\n" +
			"which can keep running. With --new-volume, it replaces a permanently lost volume with an empty\n" +
			"one.",
		Example: "  holdfast node request --capacity 500GB --zone rack-1 \\\n    --listen /ip4/0.0.0.0/tcp/4710 --bootstrap ADDR --network NAME --out node.req\n  holdfast node request --out node.req",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(n.dir); err != nil {
				return err
			}
			if out == "" {
				return exit.Usagef("--out is needed")
			}
			if err := prepareNode(c.Context(), a, &n, newVolume); err != nil {
				return err
			}
			if newVolume {
				warnNewVote(a)
				thisnode.WarnOfOldMachine(a, n.dir)
			}
			return requestCertificate(a, n.dir, out)
		},
	}
	n.add(c)
	c.Flags().StringVar(&out, "out", "", "where to write the request")
	c.Flags().BoolVar(&newVolume, "new-volume", false, "replace a permanently lost volume with an empty one")
	return c
}

// prepareNode makes what is to be certified, if it is not there.
func prepareNode(ctx context.Context, a *cli.App, n *nodeFlags, newVolume bool) error {
	isNew := n.capacity != "" || n.config.Network != ""
	switch {
	case isNew && newVolume:
		return exit.Usagef("--new-volume is for an existing node; leave out --capacity and --network")
	case newVolume:
		return identity.PrepareVolume(n.dir, a.Clock)
	case !isNew:
		return nil
	case n.capacity == "" || !n.namesNetwork():
		return exit.Usagef("--capacity and --network are needed for a new node; with --bootstrap, --network may be left out")
	}
	if err := n.read(ctx, a); err != nil {
		return err
	}
	warnLoopback(a, n.config)
	return identity.Prepare(n.dir, n.config, a.Clock)
}

func requestCertificate(a *cli.App, dir, out string) error {
	r, text, err := identity.Request(dir, a.Clock)
	if err != nil {
		return err
	}
	if err := cli.ReplaceKind(out, text); err != nil {
		return err
	}
	a.Report(requestMessage{Dir: dir, Node: r.Node.String(), PeerID: p2p.PeerID(r.Node), Network: r.Network, Zone: r.Zone, Serial: r.Serial, File: out}, func() {
		a.Printf("node %s asks for certificate %d in network %s, zone %s\n", p2p.PeerID(r.Node), r.Serial+1, r.Network, r.Zone)
		a.Say("take %s to the machine with the operator's key: %v",
			out, remedy.Command{"operator", "certify", out, "--key", "FILE", "--out", "node.cert"}.With(lifeFlag(dir)...))
	})
	return nil
}

// lifeFlag returns the flag that makes a node's next certificate last as long as its present one, if one is needed.
// A request does not say that.
func lifeFlag(dir string) []string {
	old, _, err := identity.ReadCertificate(dir)
	if life := identity.LifeAfter(old); err == nil && life > identity.CertificateLife {
		return []string{"--for", fmt.Sprintf("%dd", life/(24*time.Hour))}
	}
	return nil
}
