package networkcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/nodehost"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
)

func networkMend(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "mend LINE", Short: "tell this machine the new address of a node", Args: cobra.ArbitraryArgs,
		Long: "LINE is what holdfast node address has printed on the node that has moved, a file that holds it, or -\n" +
			"for standard input. Paste it once on each machine. Its node, its vaults and its guardian then use the\n" +
			"new address, without a restart. The address is taken only if that node answers there.\n" +
			"A node that this machine has never met is taken if the signed rules of one of its vaults name it.",
		Example: "  holdfast network mend hfinv1...",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := siteOf(dir)
			if err != nil {
				return err
			}
			e, err := readLine(c.Context(), a, args, "paste the line and press Enter")
			if errors.Is(err, invitation.ErrNone) {
				return exit.WithRemedy(err, exit.Usage, remedy.Stepf("give the line that %v has printed on the node that has moved", remedy.Command{"node", "address"}))
			}
			if err != nil {
				return err
			}
			addrs, err := e.Address()
			if err != nil {
				return err
			}
			home, err := cli.Home()
			if err != nil {
				return err
			}
			m, err := s.Mend(c.Context(), site.Vaults{Home: home, Options: a.Options()}, ident.PublicKey(e.Contents[:len(ident.PublicKey{})]), addrs)
			if stranger := errors.Is(err, site.ErrUnknownNode); err == nil || stranger {
				if theirs, ok := mendSudoUser(c.Context(), a, e); ok && stranger {
					m, err = site.Mended(theirs), nil
				}
			}
			if errors.Is(err, site.ErrUnknownNode) {
				return exit.WithRemedy(err, exit.NoVault,
					remedy.Stepf("%sask for the line of an operator that stores your vault; on a new machine, run: %v", prose.Mark(nodehost.Installed() && os.Geteuid() != 0,
						"for the package's node, run the command with sudo; "), remedy.Command{"recover", "--bootstrap", "LINE"}))
			}
			if errors.Is(err, p2p.ErrUnreachable) {
				return exit.WithRemedy(err, exit.Network,
					remedy.Stepf("ask its operator whether the node runs and its port is open; behind a router, the line needs the router's new address: %v", remedy.Command{"node", "address", "IP"}))
			}
			if err != nil {
				return err
			}
			printMended(a, messages.Mended(m))
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

// mendSudoUser repeats the command as the user who has typed sudo, so that root opens none of that user's files.
func mendSudoUser(ctx context.Context, a *cli.App, e invitation.Envelope) (m messages.Mended, ok bool) {
	user := os.Getenv("SUDO_USER")
	if user == "" || user == "root" {
		return m, false
	}
	program, lost := os.Executable()
	line, long := e.Line()
	c := exec.CommandContext(ctx, "runuser", "-u", user, "--", program, "network", "mend", "--json", line)
	c.Env = append(os.Environ(), "SUDO_USER=")
	out, err := c.Output()
	if err = cmp.Or(lost, long, err, json.Unmarshal(out, &m)); err != nil && c.ProcessState.ExitCode() != exit.NoVault.Code {
		a.Warn("the vaults and guardian of the user %s are not updated (%v); run the command again without sudo", user, err)
	}
	return m, err == nil
}

func printMended(a *cli.App, m messages.Mended) {
	a.Report(m, func() {
		if m.Node {
			a.Printf("found %s of network %s; this machine's node, vaults and guardian now use its new address\n", m.Operator, m.Network)
		} else {
			a.Printf("found %s of network %s; this machine's vaults and guardian now use its new address\n", m.Operator, m.Network)
		}
	})
	if !m.Node && nodehost.Installed() && os.Geteuid() != 0 {
		a.Say("for the package's node, run the command again with sudo")
	}
}
