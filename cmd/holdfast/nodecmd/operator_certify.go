package nodecmd

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// certifyFlags are those of operator certify, for a request or for a node's folder.
type certifyFlags struct {
	key, dir, out, zone, life string
}

func operatorCertify(a *cli.App) *cobra.Command {
	var f certifyFlags
	c := &cobra.Command{
		Use: "certify [REQUEST] --key FILE [--out FILE]", Short: "certify a node, or renew its certificate", Args: cli.Between(0, 1),
		Long: "Signs a node's request and writes its next certificate. This works on any machine, so the\n" +
			"operator's key never has to be on the node. Compare the node ID shown with the one that\n" +
			"holdfast node request printed. Without a request, renews the certificate of the node on this\n" +
			"machine for as long as its present one was issued, and at least for a year.\n" +
			"The node can keep running. With --zone it moves to another zone, and needs a new admission.",
		Example: "  holdfast operator certify node.req --key operator.key --zone rack-1 --out node.cert\n  holdfast operator certify --key operator.key",
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) == 1 && f.key != "" && f.out != "" && (f.dir == "" || !c.Flags().Changed("dir")):
				return certifyRequest(a, f, args[0])
			case len(args) == 0 && cmp.Or(f.out, f.life) != "":
				return exit.Usagef("--out and --for need a request, which holdfast node request writes")
			case len(args) == 0 && f.key != "" && f.dir != "":
				return recertify(c.Context(), a, f)
			}
			return exit.Usagef("give --key, and --dir unless the node is in the default folder; or a request with --key and --out")
		},
	}
	c.Flags().StringVar(&f.key, "key", "", "the operator's key file")
	thisnode.DirFlag(c, &f.dir)
	c.Flags().StringVar(&f.out, "out", "", "where to write the certificate")
	c.Flags().StringVar(&f.zone, "zone", "", "the node's zone: a rack, a site, a provider (default: the zone in the request, or in node.toml)")
	cli.TermFlag(c.Flags(), &f.life, "for", "", "validity of the certificate, such as 90d (default: one year)")
	return c
}

func certifyRequest(a *cli.App, f certifyFlags, path string) error {
	life := identity.CertificateLife
	var err error
	if f.life != "" {
		if life, err = cli.ParseSpan(f.life); err == nil && life < time.Millisecond {
			err = exit.Usagef("--for is too short: %s", f.life)
		}
		if err != nil {
			return err
		}
	}
	key, name, err := a.OperatorKey(f.key)
	if err != nil {
		return err
	}
	r, err := identity.ReadRequest(path)
	if err != nil {
		return err
	}
	zone := cmp.Or(f.zone, r.Zone)
	if err := cli.PlainName("--zone", zone); err != nil {
		return err
	}
	cert, text, err := identity.Certify(r, key, name, f.zone, a.Clock(), life)
	if err != nil {
		return err
	}
	if err := cli.ReplaceKind(f.out, text); err != nil {
		return err
	}
	Certified(a, cert, certificatePlace{File: f.out})
	if f.life == "" && r.Serial > 0 {
		a.Say("the certificate replaces the node's present one, even if that lasts longer than a year; --for 10y certifies for ten years")
	}
	if f.zone == "" {
		a.Say("zone %s comes from the node's request; use --zone to certify another", cert.Zone)
	}
	if r.Serial > 0 {
		sayZoneNeedsAdmission(a, r.Zone, cert)
	}
	a.Say("next, on the node's machine: %v", remedy.Command{"node", "certificate", f.out})
	return nil
}

func recertify(ctx context.Context, a *cli.App, f certifyFlags) error {
	key, name, err := a.OperatorKey(f.key)
	if err != nil {
		return err
	}
	before, _, _ := identity.ReadCertificate(f.dir) // Recertify reports what is wrong with it
	if f.zone != "" && before.Operator == key.Public() {
		if err := setZone(f.dir, f.zone); err != nil {
			return err
		}
	}
	cert, err := identity.Recertify(f.dir, key, name, a.Clock)
	if err != nil {
		return err
	}
	if f.zone == "" && typed.Place(cert.Zone) != typed.Place(before.Zone) {
		a.Warn("the zone is now %s, as in node.toml; to keep %s, run the same command again with that as --zone", cert.Zone, before.Zone)
	}
	taken := awaitCertificate(ctx, f.dir, cert)
	Certified(a, cert, certificatePlace{Dir: f.dir, Live: new(taken == nil)})
	sayTaken(a, taken)
	sayZoneNeedsAdmission(a, before.Zone, cert)
	return nil
}

// setZone writes a zone into node.toml, from which this and every later renewal takes it.
func setZone(dir, zone string) error {
	if err := cli.PlainName("--zone", zone); err != nil {
		return err
	}
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return err
	}
	c.Zone = typed.Name(zone)
	if err := c.Validate(); err != nil {
		return err
	}
	return nodeconfig.WriteConfig(dir, c)
}

func sayZoneNeedsAdmission(a *cli.App, before string, cert ledger.NodeCertificate) {
	if typed.Place(cert.Zone) != typed.Place(before) {
		a.Say("vaults that follow their operators count this server's vote in zone %s until the others admit it again; %v says who has not",
			before, remedy.Command{"network", "status"})
	}
}

// Certified prints a new certificate.
func Certified(a *cli.App, cert ledger.NodeCertificate, place certificatePlace) {
	expires := time.UnixMilli(cert.Expires)
	a.Report(certifiedMessage{certificateFieldsOf(cert), cert.Network, place}, func() {
		a.Printf("node %s has certificate %d, valid until %s\n", p2p.PeerID(cert.Node), cert.Serial, expires.Format(time.DateOnly))
		a.Printf("operator %s   network %s   zone %s\n", cert.Name, cert.Network, cert.Zone)
	})
}
