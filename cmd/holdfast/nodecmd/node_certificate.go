package nodecmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/p2p"
)

// takenWithin is how long a node that runs may take to show what was put into its folder.
const takenWithin = 10 * time.Second

func hintStart() remedy.Remedy {
	return remedy.Stepf("next: %v, or %v", remedy.Command{"node", "run"}, remedy.Command{"node", "service", "install"})
}

func nodeCertificate(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "certificate FILE", Short: "install a certificate signed by the node's operator", Args: cli.Exactly(1),
		Long: "Verifies the certificate against the node's keys and installs it. A running node uses it at\n" +
			"once, without a restart.",
		Example: "  holdfast node certificate node.cert",
		RunE: func(c *cobra.Command, args []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			before, _, _ := identity.ReadCertificate(dir) // Install reports what is wrong with it
			cert, err := identity.Install(dir, args[0], a.Clock())
			if err != nil {
				return err
			}
			if cert.Expires < before.Expires {
				a.Warn("this certificate ends before the previous one, which was valid until %s; for a longer one, request another and certify it with --for",
					time.UnixMilli(before.Expires).Format(time.DateOnly))
			}
			taken := awaitCertificate(c.Context(), dir, cert)
			expires := time.UnixMilli(cert.Expires)
			a.Reportf(certificateMessage{certificateFields: certificateFieldsOf(cert), Name: cert.Name, Dir: dir, Live: taken == nil},
				"node %s of operator %s has certificate %d, valid until %s\n", p2p.PeerID(cert.Node), cert.Name, cert.Serial, expires.Format(time.DateOnly))
			sayTaken(a, taken)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

// awaitCertificate returns nil once the node in dir shows a certificate to the others.
func awaitCertificate(ctx context.Context, dir string, cert ledger.NodeCertificate) error {
	return node.Await(ctx, dir, takenWithin, func(s node.Status) bool { return s.Serial >= cert.Serial })
}

// sayTaken says what follows from the result of awaitCertificate.
func sayTaken(a *cli.App, taken error) {
	switch {
	case errors.Is(taken, node.ErrNotRunning):
		a.Say("%v", hintStart())
	case taken != nil:
		a.Warn("the running node does not use the certificate yet; next: %v", remedy.Command{"node", "status"})
	default:
		a.Annotatef("the running node already uses it\n")
	}
}
